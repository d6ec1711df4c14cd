package embedded

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// Each way in which a worker may end, and what is logged for it.
func TestEachKindOfWorkerExitIsLogged(t *testing.T) {
	dir := t.TempDir()
	m := start(t, testConfig(dir))
	one := func(name, role string, end func(*testutil.Child)) (pid int, all []entry, st *os.ProcessState) {
		t.Helper()
		w := startRole(t, role, append(m.WorkerEnv(name), "LOGBRAID_FIELDS=trial=17")...)
		if l := w.Line(); l != "logged" {
			t.Fatalf(`the worker printed %q, want "logged"`, l)
		}
		end(w)
		st = w.Wait()
		m.Exited(name, st)
		all = eventually(t, dir, func(all []entry) bool {
			n := len(slices.DeleteFunc(slices.Clone(all), func(e entry) bool { return e.Worker != name || e.Logger != "work" }))
			_, reported := find(all, func(e entry) bool { return e.Worker == name && e.Logger == "logbraid" })
			return n == 10 && (reported || role == "close")
		})
		return w.Cmd.Process.Pid, all, st
	}

	t.Run("killed", func(t *testing.T) {
		needs.Unix(t, "tell a kill from an exit")
		pid, all, _ := one("killed", "close", func(w *testutil.Child) { _ = w.Cmd.Process.Kill() })
		all = eventually(t, dir, func(now []entry) bool {
			all = now
			_, ok := find(all, func(e entry) bool { return e.Worker == "killed" && e.DeadRun != "" })
			return ok
		})
		e, _ := find(all, func(e entry) bool { return e.Worker == "killed" && e.DeadRun != "" })
		dead, _ := find(all, func(e entry) bool { return e.Worker == "killed" && e.Logger == "work" })
		if e.Level != "fatal" || e.Signal != "SIGKILL" || e.PID != pid || e.LastSeq != 10 || e.DeadRun != dead.Run || e.ExitStatus != nil || e.Trial != 17 {
			t.Errorf("got %+v, want a fatal record of SIGKILL for process %v, run %v, with last seq 10, "+
				"trial 17 and no exit status",
				e, pid, dead.Run)
		}
	})
	t.Run("panic", func(t *testing.T) {
		_, all, st := one("panics", "panic", func(w *testutil.Child) { _ = w.Stdin.Close() })
		dead, _ := find(all, func(e entry) bool { return e.Worker == "panics" && e.Logger == "work" })
		crash, ok := find(all, func(e entry) bool { return e.Worker == "panics" && e.Stack != "" })
		if !ok || crash.Level != "fatal" || crash.Run != dead.Run || crash.Seq != 11 || crash.Trial != 17 ||
			!strings.Contains(crash.Msg, "the worker's own panic") || !strings.Contains(crash.Stack, "roleWorker") {
			t.Errorf("crash: got %+v, want fatal record 11 of run %v with trial 17, "+
				"the worker's own panic and a stack through roleWorker",
				crash, dead.Run)
		}
		// Either the crash's record or the death's has the status.
		if _, ok := find(all, func(e entry) bool {
			return e.Worker == "panics" && e.ExitStatus != nil && *e.ExitStatus == st.ExitCode()
		}); !ok {
			eventually(t, dir, func(all []entry) bool {
				_, ok := find(all, func(e entry) bool { return e.Worker == "panics" && e.ExitStatus != nil && *e.ExitStatus == 2 })
				return ok
			})
		}
	})
	t.Run("left without closing", func(t *testing.T) {
		_, all, _ := one("leaves", "leave", func(w *testutil.Child) { _ = w.Stdin.Close() })
		e, _ := find(all, func(e entry) bool { return e.Worker == "leaves" && e.DeadRun != "" })
		if e.Level != "warn" || e.ExitStatus == nil || *e.ExitStatus != 0 || e.LastSeq != 10 {
			t.Errorf("got %+v, want a warning with exit status 0 and last seq 10", e)
		}
	})
	t.Run("closed", func(t *testing.T) {
		_, _, st := one("closes", "close", func(w *testutil.Child) { _ = w.Stdin.Close() })
		if !st.Success() {
			t.Errorf("got %v, want exit status 0", st)
		}
	})
	testutil.Must(t, m.Close(testutil.Context(t)))
	all := readLog(t, dir)
	if e, ok := find(all, func(e entry) bool { return e.Worker == "closes" && e.Logger == "logbraid" }); ok {
		t.Errorf("got %+v, want no logbraid record for a worker that ended well", e)
	}
	deaths := map[string]int{}
	for _, e := range all {
		if e.Logger == "logbraid" && e.App == "etl" && e.Stack == "" {
			deaths[e.Worker]++
		}
	}
	for name, n := range deaths {
		if n != 1 {
			t.Errorf("%s died %d times, want 1", name, n)
		}
	}
}

// Several processes with the same worker name end at once. In each record the run, the process ID and the ending belong to
// the same process.
func TestDeathsOfSameNamedWorkersAreNotMixed(t *testing.T) {
	needs.Unix(t, "tell a kill from an exit")
	dir := t.TempDir()
	m := start(t, testConfig(dir))
	var all []*testutil.Child
	killed := map[int]bool{}
	for i := range 4 {
		w := startRole(t, "leave", m.WorkerEnv("w1")...)
		w.Line()
		all = append(all, w)
		killed[w.Cmd.Process.Pid] = i%2 == 0
	}
	runs := map[string]int{} // the process ID, by run
	for _, b := range m.listBuffers("") {
		runs[b.Info.Identity.Run] = b.Info.PID
	}
	for _, w := range all {
		if killed[w.Cmd.Process.Pid] {
			_ = w.Cmd.Process.Kill()
		}
		_ = w.Stdin.Close()
	}
	for _, w := range slices.Backward(all) {
		m.Exited("w1", w.Wait())
	}
	testutil.Must(t, m.Close(testutil.Context(t)))
	deaths := 0
	for _, e := range readLog(t, dir) {
		if e.DeadRun == "" {
			continue
		}
		deaths++
		if pid := runs[e.DeadRun]; e.PID != pid || (e.Signal == "SIGKILL") != killed[pid] || (e.ExitStatus != nil) == killed[pid] {
			t.Errorf("process %d, killed %v: %+v; want that PID, with SIGKILL if killed and an exit status otherwise",
				pid, killed[pid], e)
		}
	}
	if deaths != len(all) {
		t.Errorf("got %d death records, want %d", deaths, len(all))
	}
}
