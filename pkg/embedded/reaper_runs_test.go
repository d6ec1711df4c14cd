//go:build unix

package embedded

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/internal/worker/ending"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/natsserver"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func init() { otherRoles["two runs"] = roleTwoRuns }

// roleTwoRuns prints its two runs, and ends as $END says. It never closes the first run.
func roleTwoRuns() {
	first := publisher.Default()
	cfg := testutil.Value(publisher.ConfigFromEnv(nil))
	cfg.Worker = "w1"
	second := testutil.Value(publisher.New(cfg))
	defer second.Close(context.Background())
	first.Logger("work").Info("first run")
	second.Logger("work").Info("second run")
	fmt.Println(first.Identity().Run, second.Identity().Run)
	_, _ = io.ReadAll(os.Stdin)
	switch os.Getenv("END") {
	case "exit":
		os.Exit(0)
	case "fail":
		_ = publisher.Do(context.Background(), func(context.Context) error {
			os.Exit(1)
			return nil
		}, "trial", 17)
	}
}

// startWithoutScans starts a master whose reaper scans only in scanOnce and in Close.
func startWithoutScans(t *testing.T, dir string) *Master {
	m := start(t, testConfig(dir))
	m.reaper.stop()
	<-m.reaper.done
	return m
}

func scanOnce(t *testing.T, m *Master) {
	m.reaper.scan(testutil.Context(t))
	testutil.Must(t, m.reaper.logDeaths(testutil.Context(t), false))
}

// lockBuffer keeps drains away from a run's buffer until the result is closed.
func lockBuffer(t *testing.T, m *Master, run string) (held *ring.Ring) {
	buffers := m.listBuffers("")
	i := slices.IndexFunc(buffers, func(b ring.FileStatus) bool { return b.Info.Identity.Run == run })
	testutil.Until(t, "the buffer's lock", func() bool {
		var err error
		held, _, err = ring.OpenLeftover(buffers[i].Path)
		return err == nil
	})
	return held
}

func TestProcessWithTwoRunsHasOneEnding(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	const first, second = 0, 1
	const failed = "error worker failed 17" // with the field of the open task
	for name, c := range map[string]struct {
		env      string
		expected bool  // a supervisor reports the exit, so the status 0 is no death
		late     []int // the runs whose buffers are drained after the exit is known
		want     string
	}{
		"failure":                  {"END=fail", false, nil, failed},
		"failure, first run late":  {"END=fail", false, []int{first}, failed},
		"failure, second run late": {"END=fail", false, []int{second}, failed},
		"success":                  {"END=exit", true, []int{first, second}, ""},
		"success, two names":       {"LOGBRAID_WORKER=early", true, []int{first}, ""},
		"run left open":            {"END=close", false, []int{first}, "warn " + wire.MsgWorkerUnclosed},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			m := startWithoutScans(t, dir)
			// This server has no collector, so the records stay in the buffers.
			w := startRole(t, "two runs", append(m.WorkerEnv("w1"), c.env, "LOGBRAID_CLOSE_TIMEOUT=10ms",
				"LOGBRAID_NATS_URL_FILE=", "LOGBRAID_NATS_URL="+natsserver.Start(t, nil).ClientURL())...)
			runs := strings.Fields(w.Line())
			scanOnce(t, m)
			testutil.Must(t, w.Stdin.Close())
			exit := ending.Of(w.Wait())
			exit.Expected = c.expected
			m.handleExit(exitState{Worker: "w1", PID: w.Cmd.Process.Pid, Exit: exit})
			var held []*ring.Ring
			for _, i := range c.late {
				held = append(held, lockBuffer(t, m, runs[i]))
			}
			scanOnce(t, m)
			for _, buffer := range held {
				testutil.Must(t, buffer.Close())
			}
			for _, run := range runs { // a child of another test may have inherited the lock, until its exec
				awaitDrain(t, m, run)
			}
			testutil.Must(t, m.Close(testutil.Context(t)))

			log := testutil.ReadFile(t, filepath.Join(dir, "app.jsonl"))
			if got, _ := problemsAndDeaths(log); got != c.want {
				t.Errorf("got %q, want %q:\n%s", got, c.want, log)
			}
			beforeEnding, _, _ := strings.Cut(log, wire.DeadRunKey)
			if !strings.Contains(beforeEnding, "first run") || !strings.Contains(beforeEnding, "second run") {
				t.Errorf("want the records of both runs before the ending, got:\n%s", log)
			}
		})
	}
}

func TestEndingOfTwoOpenRunsNamesTheNewerAndHasTheFields(t *testing.T) {
	t.Parallel()
	const fields = `,"shard":7`
	for _, newerIsListedFirst := range []bool{false, true} {
		for _, newerHasFields := range []bool{false, true} {
			m := startWithoutScans(t, t.TempDir())
			older := &workerRun{name: "w1", pid: 42, run: m.newRunID(), created: m.startedAt, drainState: &exitState{ID: "a"}}
			newer := &workerRun{name: "w1", pid: 42, run: m.newRunID(), created: m.startedAt.Add(1), drainState: &exitState{ID: "b"}}
			if newerHasFields {
				newer.fields = fields
			} else {
				older.fields = fields
			}
			m.reaper.workers = []*workerRun{older, newer}
			if newerIsListedFirst {
				slices.Reverse(m.reaper.workers)
			}
			m.reaper.assignExit(exitState{
				ID: m.newRunID(), Worker: "w1", PID: 42, Time: m.startedAt.Add(2), Exit: &ending.ProcessEnd{Status: 1},
			})
			m.reaper.workers = nil
			if newer.exit == nil || newer.fields != fields || older.hasUnloggedDeath() {
				t.Errorf("newer listed first: %v; got the newer run %+v and the older %+v, want the exit and the fields on the newer",
					newerIsListedFirst, newer, older)
			}
		}
	}
}

// awaitDrain scans until the run's buffer is gone.
func awaitDrain(t *testing.T, m *Master, run string) {
	testutil.Until(t, "the drain", func() bool {
		m.reaper.scan(testutil.Context(t))
		return !slices.ContainsFunc(m.listBuffers(""), func(b ring.FileStatus) bool { return b.Info.Identity.Run == run })
	})
}

// A run with the same process ID and name may be that of another process, whose death needs a record of its own.
func TestExitDoesNotHideDeathOfOtherProcess(t *testing.T) {
	t.Parallel()
	for _, other := range []string{"earlier process", "later process", "other job"} {
		t.Run(other, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			m := startWithoutScans(t, dir)
			create := func(run string) *ring.Ring { // with the ID of this process
				id := record.Identity{App: "etl", Worker: "w1", Run: run}
				path := filepath.Join(m.stateDir.bufferDir(), ring.FileName(id))
				return testutil.Value(ring.Create(path, 1<<20, ring.Owner{Identity: id, SubjectPrefix: m.cfg.Prefix}))
			}
			var alive *ring.Ring
			switch other {
			case "earlier process":
				alive = create(m.newRunID())
				m.startedAt = alive.Info().Created.Add(1)
			case "other job":
				alive = create(wire.JobRunID(wire.NewRunID(), wire.NewRunID()))
			}
			failed := m.newRunID()
			testutil.Must(t, create(failed).Close())
			awaitDrain(t, m, failed)
			exit := exitState{ID: m.newRunID(), App: "etl", Worker: "w1", PID: os.Getpid(), Time: time.Now()}
			exit.Exit = &ending.ProcessEnd{Status: 3}
			if other == "later process" {
				alive = create(m.newRunID())
				exit.Time = alive.Info().Created.Add(-1)
			}
			m.reaper.addExit(exit)
			scanOnce(t, m)
			run := alive.Info().Identity.Run
			testutil.Must(t, alive.Close())
			awaitDrain(t, m, run)
			testutil.Must(t, m.Close(testutil.Context(t)))

			var got []string
			for _, e := range readLog(t, dir) {
				if e.DeadRun != "" {
					got = append(got, e.Msg+" "+e.DeadRun)
				}
			}
			if want := []string{wire.MsgWorkerFailed + " " + failed, wire.MsgWorkerDied + " " + run}; !slices.Equal(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}
