package overview

import (
	"fmt"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
)

func TestEachEndingIsAGroup(t *testing.T) {
	const worker, command = `"logger":"logbraid","msg":"worker `, `"logger":"exec","msg":"command `
	groups := NewGroups(record.Warn)
	endings := map[string]string{
		`"error",` + worker + `failed","exit_status":7`:                     "ERROR logbraid worker failed (exit status 7)",
		`"error",` + worker + `failed","exit_status":4`:                     "ERROR logbraid worker failed (exit status 4)",
		`"fatal",` + worker + `killed","signal":"SIGSEGV"`:                  "FATAL logbraid worker killed (SIGSEGV)",
		`"fatal",` + worker + `killed","signal":"SIGKILL"`:                  "FATAL logbraid worker killed (SIGKILL)",
		`"fatal",` + worker + `killed","signal":"SIGKILL","oom_kills":1`:    "FATAL logbraid worker killed (SIGKILL, out of memory)",
		`"error",` + command + `failed","exit_code":7`:                      "ERROR exec command failed (exit status 7)",
		`"error",` + command + `failed","exit_code":137,"signal":"SIGKILL"`: "ERROR exec command failed (SIGKILL)",
		`"error","logger":"db","msg":"worker failed","exit_status":7`:       "ERROR db worker failed",

		`"warn",` + worker + `stopped","exit_status":1,"error":"exit status 7"`: "WARN logbraid worker stopped (exit status 1): its context ended: exit status 7",
	}
	for fields, want := range endings {
		if got := groups.Add(exitLine(fields)).What(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	if n := len(groups.All()); n != len(endings) {
		t.Errorf("%d groups of %d endings", n, len(endings))
	}
}

func TestFailureIsTheSameWhereverTheLogIs(t *testing.T) {
	for _, c := range []struct {
		level                 record.Level
		worker, command, want string
	}{
		{record.Error, "worker failed", "command failed", "failed"},
		{record.Error, "worker failed to start", "command failed to start", "failed"},
		{record.Fatal, "worker killed", "command failed", "killed"},
		{record.Warn, "worker ended by signal", "command failed", ""},
	} {
		for logger, msg := range map[string]string{"logbraid": c.worker, "exec": c.command} {
			line := exitLine(fmt.Sprintf(`%q,"logger":%q,"msg":%q`, c.level, logger, msg))
			if got := endingOf(c.level, line).failure; got != c.want {
				t.Errorf("%s: got %q, want %q", line, got, c.want)
			}
		}
	}
}

func exitLine(fromLevel string) []byte {
	return []byte(`{"time":"2026-01-02T03:04:05.000000000Z","level":` + fromLevel + `,"app":"a","worker":"w1","run":"R","seq":1}`)
}
