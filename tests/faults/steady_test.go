//go:build unix

package faults

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// The workers of the other tests flood, so they never gather their records. Those of this file do.

// startSteadyWorker starts a worker that logs 200 records/s until it is stopped.
func startSteadyWorker(r *harness.Rig, name string, env harness.Option) *harness.Worker {
	r.T.Helper()
	return harness.StartWorker(r.T, name, harness.WorkerSpec{Ledger: r.Ledgers, Every: 5 * time.Millisecond, Payload: 60}, env)
}

// awaitGathering waits until a worker holds records although the master has just acknowledged others.
func awaitGathering(r *harness.Rig, w *harness.Worker) {
	r.T.Helper()
	var acked uint64
	acks := 0
	harness.Until(r.T, w.Name+" to gather", func() bool {
		buffers := ring.ListReadable([]string{r.Buffers}, "")
		i := slices.IndexFunc(buffers, func(b ring.FileStatus) bool { return b.Info.PID == w.Pid() })
		if i < 0 {
			return false
		}
		stats := buffers[i].Stats
		if released := stats.Admitted - stats.Pending; released != acked {
			acked = released
			acks++
		}
		return acks > 2 && stats.Pending >= 5
	})
}

// Two jobs share a directory. While their workers gather, a worker is killed, or the leader so that the standby takes over, or all.
func TestKilledWhileGathering(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	for i := range long.Or(uint64(1), 4) {
		t.Run(fmt.Sprint("seed ", *seed+i), func(t *testing.T) {
			random := rand.New(rand.NewPCG(*seed+i, 4))
			dir := t.TempDir()
			handlers, _ := harness.Logs(dir)
			const rotation = "?rotate=64KiB&keep=100000"
			spec := harness.MasterSpec{Dir: dir, Share: true, Handlers: []string{handlers[0] + rotation, handlers[1] + rotation}}
			r := harness.Embedded(t, spec)
			standby := harness.StartMaster(t, spec)
			var workers []*harness.Worker
			for n, m := range []*harness.Master{r.Master, r.Master, standby, standby} {
				name := fmt.Sprint("w", n)
				batchWait := []string{"", "", "100ms", "250ms"}[random.IntN(4)]
				workers = append(workers, startSteadyWorker(r, name, m.WorkerEnv(name, "LOGBRAID_BATCH_WAIT="+batchWait)))
			}
			for cycle := range long.Or(4, 40) {
				victim := workers[random.IntN(len(workers))]
				awaitGathering(r, victim)
				time.Sleep(time.Duration(random.IntN(100)) * time.Millisecond) // randomizes the moment of the kill
				switch cycle % 4 {
				case 0:
					victim.Kill()
				case 1: // it misses a call first
					victim.Pause()
					awaitGathering(r, workers[(slices.Index(workers, victim)+1)%len(workers)])
					victim.Kill()
				case 2:
					r.Master.Kill()
					standby.WaitLeading()
					r.Master, standby = standby, r.Master
					r.Collector = r.Master.Collector
					standby.Restart()
				case 3:
					standby.Kill()
					r.Master.Kill()
					for _, w := range workers {
						w.Kill()
					}
					r.Master.Restart()
					standby.Restart()
				}
				for _, w := range workers {
					if w.Exited() {
						w.Restart()
					}
				}
			}
			r.Finish(workers...)
			standby.Stop()
			r.WaitDrained()
			r.Check()
		})
	}
}

// While workers gather, the master is killed at each system call that changes its log files or its journal, or that call fails.
func TestFaultAtEachSystemCallWhileGathering(t *testing.T) {
	long.Costly(t)
	if err := harness.CanTrace(); err != nil {
		t.Skip(err)
	}
	report := filepath.Join(t.TempDir(), "calls")
	gatherUnderTrace(t, harness.TraceSpec{Report: report})
	calls := harness.ReadTrace(t, report)
	// The calls of a run vary a little, so a fault may hit a neighbour of the call that it is named after.
	first := slices.IndexFunc(calls, func(c harness.TracedCall) bool { return filepath.Base(c.Path) == "app.jsonl" && c.Name == "write" })
	faults := []harness.TraceSpec{
		{Fault: harness.KillBefore}, {Fault: harness.Fail, Errno: int(syscall.EIO)}, {Fault: harness.KillAfter}, {Fault: harness.ShortWrite},
		{Fault: harness.Fail, Errno: int(syscall.ENOSPC)},
	}
	for i := first; i < len(calls); i += long.Or(len(calls)/6, 1) {
		for _, trace := range long.Or(faults[i%len(faults):][:1], faults) {
			if trace.Fault == harness.ShortWrite && calls[i].Name != "write" {
				continue
			}
			trace.At = calls[i].N
			t.Run(fmt.Sprintf("%s-%d-%s-%d", trace.Fault, trace.At, calls[i].Name, trace.Errno), func(t *testing.T) {
				t.Parallel() // they mostly wait
				gatherUnderTrace(t, trace)
			})
		}
	}
}

// gatherUnderTrace lets two workers log for a traced master. If that dies, an untraced one replaces it.
func gatherUnderTrace(t *testing.T, trace harness.TraceSpec) {
	dir := t.TempDir()
	handlers, logs := harness.Logs(filepath.Join(dir, "files"))
	spec := harness.MasterSpec{Dir: dir, Handlers: []string{handlers[0] + "?rotate=32KiB&keep=1000", handlers[1]}}
	r := harness.Embedded(t, spec)
	// With a wait of their own, workers gather from their first record on.
	envs := []harness.Option{r.Env("w0", "LOGBRAID_BATCH_WAIT=100ms"), r.Env("w1", "LOGBRAID_BATCH_WAIT=100ms")}
	r.Master.Stop()
	trace.Dirs = []string{filepath.Join(dir, "files"), layout.StatePath(dir, "journal")}
	master := harness.LaunchMaster(t, spec, harness.Traced(trace))
	master.ReadyOrExited()
	var workers []*harness.Worker
	for i, env := range envs {
		load := harness.WorkerSpec{Ledger: r.Ledgers, Records: 100, Every: 5 * time.Millisecond, Payload: 60}
		workers = append(workers, harness.StartWorker(t, fmt.Sprint("w", i), load, env))
	}
	for _, w := range workers {
		select {
		case <-w.Done():
		case <-master.Done():
			master = harness.StartMaster(t, spec)
		}
		if report := w.Report(); report.Close != "" {
			t.Errorf("%s: Close: %s", w.Name, report.Close)
		}
	}
	master.TrySend("stop")
	if master.Wait() != 0 {
		harness.StartMaster(t, spec).Stop()
	}
	harness.Check(t, r.Ledgers, logs...)
}
