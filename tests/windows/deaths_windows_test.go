package windows

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// TestPythonChildTerminatedFromOutside: its death is one record, with its context. A child that its parent or a broken pool
// has terminated gets none.
func TestPythonChildTerminatedFromOutside(t *testing.T) {
	for name, start := range map[string]func(*site, string, ...string) *process{"dir": (*site).script, "run": (*site).wrappedScript} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t)
			p := start(s, "deaths.py").start()
			var want, got []string
			kill := func(trial int) {
				pid, err := strconv.Atoi(s.await(fmt.Sprint("pid-", trial)))
				testutil.Must(t, err)
				terminate(t, uint32(pid), 1)
				want = append(want, fmt.Sprintf("error pid=%d status=1 trial=%d stack=<nil>", pid, trial))
			}
			kill(17)
			s.await("pid-37")
			kill(47)
			if out := strings.Fields(p.expectExit(0)); !slices.Equal(out, []string{"1", "-15", "BrokenProcessPool", "BrokenProcessPool"}) {
				t.Errorf("stdout %q, stderr %q", out, &p.stderr)
			}
			s.awaitExit()
			for _, r := range s.find("child process failed") {
				got = append(got, fmt.Sprintf("%v pid=%v status=%v trial=%v stack=%v", r["level"], r["pid"], r["exit_status"], r["trial"], r["stack"]))
			}
			if !slices.Equal(got, want) || count(s.dir, "child process") != len(want) {
				t.Errorf("got %q, want %q\n%+v", got, want, records(s.dir))
			}
			if name == "dir" { // a wrapper's relay starts before .ci/platforms has made os.RemoveAll work under Wine
				s.checkNoTempFiles()
			}
		})
	}
}
