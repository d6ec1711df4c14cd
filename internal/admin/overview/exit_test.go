package overview

import (
	"fmt"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
)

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

func TestGroupShowsHowItsProcessesEnded(t *testing.T) {
	for want, lines := range map[string][]string{
		"ERROR logbraid worker failed: exit status 7": {`"error","logger":"logbraid","msg":"worker failed","exit_status":7`},
		"FATAL exec command failed: SIGSEGV":          {`"fatal","logger":"exec","msg":"command failed","exit_code":139,"signal":"SIGSEGV"`},
		"ERROR app worker failed":                     {`"error","logger":"app","msg":"worker failed","exit_status":7`},
		"WARN logbraid worker stopped: exit status 7": {`"warn","logger":"logbraid","msg":"worker stopped","exit_status":1,"error":"exit status 7"`},
		`FATAL logbraid child process killed: SIGSEGV at search.py:23 with trial=17 model="a"`: {
			`"fatal","logger":"logbraid","msg":"child process killed","signal":"SIGSEGV","contexts":[{"trial":17,"model":"a"}],` +
				`"stack":"Fatal Python error: Segmentation fault\n\nStack (most recent call first):\n` +
				`  File \"/usr/lib/python3.11/ctypes/__init__.py\", line 519 in string_at\n` +
				`  File \"/srv/search.py\", line 23 in evaluate\n  File \"/srv/search.py\", line 31 in trial"`,
		},
		"ERROR logbraid child process failed: exit status 7 with trial=3 or trial=4": {
			`"error","logger":"logbraid","msg":"child process failed","exit_status":7,"contexts":[{"trial":3},{"trial":4}]`,
		},
		"FATAL logbraid worker killed: SIGKILL (out of memory), SIGSEGV": {
			`"fatal","logger":"logbraid","msg":"worker killed","signal":"SIGSEGV"`,
			`"fatal","logger":"logbraid","msg":"worker killed","signal":"SIGKILL","oom_kills":1`,
			`"fatal","logger":"logbraid","msg":"worker killed","signal":"SIGSEGV"`,
		},
	} {
		groups := NewGroups(record.Warn)
		for _, line := range lines {
			groups.Add(exitLine(line))
		}
		list, _ := groups.List()
		if len(list) != 1 || list[0].What() != want {
			t.Errorf("%q: got %+v", want, list)
		} else if strings.Contains(list[0].Title, "SIG") {
			t.Errorf("the released title has changed: %q", list[0].Title)
		}
	}
}

func TestCrashStackKeepsTheGroup(t *testing.T) {
	const killed = `"fatal","logger":"logbraid","msg":"worker killed","signal":"SIGSEGV"`
	plain := NewGroups(record.Warn).Add(exitLine(killed)).Copy()
	crashed := NewGroups(record.Warn).Add(exitLine(killed + `,"stack":"Fatal Python error: Aborted\n\n  File \"a.py\", line 2 in f"`)).Copy()
	if crashed.ID != plain.ID || crashed.Title != plain.Title {
		t.Errorf("with a stack %s %q, without %s %q", crashed.ID, crashed.Title, plain.ID, plain.Title)
	}
}
