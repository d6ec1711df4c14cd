package layout

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestNameWithDateGivesItsGeneration(t *testing.T) {
	for _, c := range []struct {
		year       int
		generation uint64
		want       string
	}{
		{2026, 12, "a.log.2026-12-31_0000012"},
		{2026, 9_999_999, "a.log.2026-12-31_9999999"},
		{2026, 10_000_000, "a.log.10000000"},
		{10_000, 12, "a.log.000012"},
	} {
		name := RotatedNameWithDate("a.log", c.generation, time.Date(c.year, 12, 31, 0, 0, 0, 0, time.UTC))
		if name != c.want {
			t.Errorf("got %s, want %s", name, c.want)
		}
		if r, _ := ParseRotated(name + ".zst"); r.Base != "a.log" || r.Scheme != SchemeNative || r.Number != c.generation {
			t.Errorf("%s: got %+v, want generation %d of a.log", name, r, c.generation)
		}
		if !IsReservedName(name) || IsReservedName(EscapeName(name)) {
			t.Errorf("want %s to be reserved, and not its escaped form %s", name, EscapeName(name))
		}
	}
}

// Retention would delete these files if it took them for the writer's.
func TestOtherProgramsDatesAreNotNative(t *testing.T) {
	for suffix := range strings.FieldsSeq(`.2026-12-31 .2026-12-31_23 .2026-12-31_235959 .2026-12-31_1798191350
		-2026-12-31_0000012 .20261231_0000012 .2026-13-31_0000012`) {
		if r, _ := ParseRotated("a.log" + suffix); r.Scheme != SchemeDated || r.MayBeNative() {
			t.Errorf("%s: got %+v, want another program's dated file", suffix, r)
		}
	}
}

func TestOnlyTheNumberOrdersAndIdentifies(t *testing.T) {
	dir := t.TempDir()
	for suffix, day := range map[string]int{
		".2030-01-01_0000001":    1,
		".2030-01-01_0000001.gz": 1,
		".000002":                2,
		".2026-01-02_0000002.gz": 2, // a copy under the other name
		".1970-01-01_0000003":    3,
		".2026-01-04_0000003":    4, // no copy, so it must not be hidden
	} {
		write(t, dir, "a.log"+suffix, day)
	}
	expectDays(t, testutil.Value(List(filepath.Join(dir, "a.log"))), 4)
}
