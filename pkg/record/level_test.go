package record_test

import (
	"strings"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
)

func TestLevels(t *testing.T) {
	for want, names := range map[record.Level]string{
		record.Trace: "trace TRACE trc verbose 5 DEBUG-8 t",
		record.Debug: "debug Debug DBG 10 DEBUG DEBUG+1 INFO-1 fine d D",
		record.Info:  "info Info INF information 20 25 INFO+2 notice I",
		record.Warn:  "warn WARNING wrn 30 WARN+3 ERROR-1 w",
		record.Error: "error ERR 40 ERROR+4 severe E",
		record.Fatal: "fatal FTL critical CRIT 50 99 alert F",
		record.Panic: "panic DPANIC emerg emergency",
	} {
		for name := range strings.FieldsSeq(names) {
			if got, err := record.ParseLevel(name); got != want || err != nil {
				t.Errorf("%q: %v %v, want %v", name, got, err, want)
			}
		}
		var l record.Level
		b, err := want.MarshalText()
		if err != nil || l.UnmarshalText(b) != nil || l != want {
			t.Errorf("%v: %s %v", want, b, err)
		}
	}
	for _, s := range []string{"", "nix", "0", "-1", "101", "1e3", "INFO+x", "NOTICE+1", "+2", strings.Repeat("info", 1000)} {
		if got, err := record.ParseLevel(s); err == nil {
			t.Errorf("%q: %v", s, got)
		}
	}
	var l record.Level = record.Warn
	if l.UnmarshalText(nil) != nil || l != 0 || l.String() != "" {
		t.Error("empty text does not unset")
	}
	if _, err := record.Level(9).MarshalText(); err == nil || record.Level(9).String() != "level(9)" || record.Level(-1).String() != "level(-1)" {
		t.Error("a level out of range has a name")
	}
	if got, _ := record.ParseLevel(" warning: "); got != record.Warn {
		t.Error(got)
	}
}
