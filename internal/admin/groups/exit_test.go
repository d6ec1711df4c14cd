package groups

import (
	"fmt"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
)

func exitLine(fromLevel string) []byte {
	return []byte(`{"time":"2026-01-02T03:04:05.000000000Z","level":` + fromLevel + `,"app":"a","worker":"w1","run":"R","seq":1}`)
}

func TestGroupShowsHowItsProcessesEnded(t *testing.T) {
	const raised = `"error":"ValueError: bad","stack":"Traceback (most recent call last):\n  File \"a.py\", line 2, in f\nValueError: bad"`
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
		"WARN logbraid worker stopped: too slow: with trial=3": {
			`"warn","logger":"logbraid","msg":"worker stopped","exit_status":1,"contexts":[{"trial":3}],"error":"too slow"`,
		},
		"FATAL logbraid worker killed: SIGKILL with item=0 and 36 more": {
			`"fatal","logger":"logbraid","msg":"worker killed","signal":"SIGKILL","contexts":[{"item":0}],"logbraid_more_tasks":36`,
		},
		`WARN logbraid task cut short: trial=3 after 2m5s, status=503 err="busy", and 36 more`: {
			`"warn","logger":"logbraid","msg":"task cut short","trial":3,"pid":7,"logbraid_age_ms":125300`,
			`"warn","logger":"logbraid","msg":"task cut short","status":503,"err":"busy","pid":8`,
			`"warn","logger":"logbraid","msg":"task cut short","pid":8,"logbraid_more_tasks":36`,
		},
		"ERROR uncaught uncaught exception: ValueError: bad: with trial=1 in f (a.py)": {
			`"error","logger":"uncaught","msg":"uncaught exception","error_type":"ValueError","trial":1,"pid":7,` + raised,
		},
		"ERROR stderr ValueError: bad: with trial=1, with trial=2 in f (a.py)": {
			`"error","logger":"stderr","msg":"ValueError: bad","trial":1,"pid":7,` + raised,
			`"error","logger":"stderr","msg":"ValueError: bad","trial":2,"pid":7,` + raised,
			`"error","logger":"stderr","msg":"ValueError: bad","pid":7,` + raised,
		},
		"ERROR app failed: ValueError: bad in f (a.py)": {`"error","logger":"app","msg":"failed","trial":1,"pid":7,` + raised},
		"FATAL logbraid worker killed: SIGKILL (out of memory), SIGSEGV": {
			`"fatal","logger":"logbraid","msg":"worker killed","signal":"SIGSEGV"`,
			`"fatal","logger":"logbraid","msg":"worker killed","signal":"SIGKILL","oom_kills":1`,
			`"fatal","logger":"logbraid","msg":"worker killed","signal":"SIGSEGV"`,
		},
	} {
		groups := NewSet(record.Warn)
		for _, line := range lines {
			groups.Add(exitLine(line))
		}
		list, _ := groups.Snapshot()
		if len(list) != 1 || list[0].Description() != want {
			t.Errorf("%q: got %+v", want, list)
		} else if strings.Contains(list[0].Title, "SIG") {
			t.Errorf("the released title has changed: %q", list[0].Title)
		}
	}
}

func TestCrashStackDoesNotChangeGroupID(t *testing.T) {
	const killed = `"fatal","logger":"logbraid","msg":"worker killed","signal":"SIGSEGV"`
	plain := NewSet(record.Warn).Add(exitLine(killed)).Snapshot()
	crashed := NewSet(record.Warn).Add(exitLine(killed + `,"stack":"Fatal Python error: Aborted\n\n  File \"a.py\", line 2 in f"`)).Snapshot()
	if crashed.ID != plain.ID || crashed.Title != plain.Title {
		t.Errorf("with a stack %s %q, without %s %q", crashed.ID, crashed.Title, plain.ID, plain.Title)
	}
}

// childLine returns the record of a child process whose trial and seq equal its pid.
func childLine(pid int, level, how, fields string) []byte {
	line := exitLine(fmt.Sprintf(`%q,"logger":"logbraid","msg":"child process %s","pid":%d,"contexts":[{"trial":%[3]d}],%s`, level, how, pid, fields))
	return []byte(strings.Replace(string(line), `"seq":1`, fmt.Sprint(`"seq":`, pid), 1))
}

func TestParentExitReportReplacesProvisionalRecord(t *testing.T) {
	const early = `"logbraid_unreported":true`
	groups := NewSet(record.Warn)
	want := func(g *Group, count uint64, endings string, all int) {
		t.Helper()
		if g.Count != count || g.UnlistedCount() != 0 || strings.Join(g.Endings, ", ") != endings {
			t.Errorf("%d × %s, want %d × %s", g.Count, g.Description(), count, endings)
		}
		if len(groups.All()) != all {
			t.Errorf("%d groups, want %d", len(groups.All()), all)
		}
	}
	groups.Add(childLine(1, "fatal", "killed", `"signal":"SIGSEGV",`+early))
	want(groups.Add(childLine(1, "fatal", "killed", `"signal":"SIGSEGV"`)), 1, "SIGSEGV with trial=1", 1)

	groups.Add(childLine(2, "error", "died", early))
	died := groups.Add(childLine(3, "error", "died", early))
	died.MarkReported()
	groups.Add(childLine(3, "error", "failed", `"exit_status":1`))
	want(died, 1, "with trial=2", 3)
	if died.Seq != 2 || !strings.Contains(died.RefreshExample(), "pid=2") {
		t.Errorf("the example is %d, %s", died.Seq, died.Example)
	}
	want(groups.Add(childLine(2, "error", "failed", `"exit_status":1`)), 2, "exit status 1 with trial=3, exit status 1 with trial=2", 2)
	if !groups.Add(childLine(4, "error", "died", early)).Reported {
		t.Error("the same group would alert again")
	}
}
