package sim

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/base/origin"
	"github.com/logbraid/logbraid/internal/base/private"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const defaultCloseTimeout = 5 * time.Second

// An outageJob runs its workers one after another under a supervisor, and begins with an outage of the server.
type outageJob struct {
	outage   time.Duration
	workers  int
	deadline time.Duration // that each worker passes to Close; 0 means none
}

// run returns how many workers got an error from Close, which is what their exit codes rest on, and how long they took
// together. The supervisor ends after the outage, and must have delivered every record by then.
func (j outageJob) run(w *world) (failed int, took time.Duration) {
	buffers := filepath.Join(w.root, "buffers")
	supervisor := w.newWorker(func(cfg *publisher.Config) {
		cfg.BufferDir, cfg.CloseTimeout = buffers, defaultCloseTimeout
	})
	env := []string{origin.SupervisorVariable + "=" + private.Of(supervisor.Publisher).Supervisor().EnableOutageLock()}
	inherited := testutil.Value(publisher.ConfigFromEnv(env))

	began := time.Now()
	supervisor.link.cut(j.outage)
	for range j.workers {
		k := w.newWorker(func(cfg *publisher.Config) {
			inherited.App, inherited.Worker, inherited.Buffer = cfg.App, cfg.Worker, cfg.Buffer
			inherited.NATS, inherited.BufferDir, inherited.NoCrashOutput = supervisor.link.config(), buffers, true
			*cfg = inherited
		}).log(3)
		k.closed = true
		if err := j.closeWorker(w.Context(), k); errors.As(err, new(*publisher.UnackedError)) {
			failed++
		} else {
			testutil.Must(w, err)
		}
	}
	took = time.Since(began)

	time.Sleep(j.outage - took)
	w.close(supervisor)
	if got, want := w.collector.Stats().Written, uint64(3*j.workers); got != want {
		w.Errorf("got %d records, want %d", got, want)
	}
	return failed, took
}

func (j outageJob) closeWorker(ctx context.Context, k *worker) error {
	if j.deadline == 0 {
		return k.Close(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, j.deadline)
	defer cancel()
	return k.Close(ctx)
}

func (j outageJob) simulate(t *testing.T, scenario func(*world)) {
	t.Run(fmt.Sprintf("outage %v, %d workers, deadline %v", j.outage, j.workers, j.deadline), func(t *testing.T) {
		simulate(t, "direct", "", scenario)
	})
}

func TestOutageWithinTimeoutOrDeadlineFailsNoWorker(t *testing.T) {
	for _, job := range []outageJob{
		{outage: time.Second / 2, workers: 4},
		{outage: 2 * time.Second, workers: 4},
		{outage: 8 * time.Second, workers: 4, deadline: time.Minute},
		{outage: 30 * time.Second, workers: 4, deadline: time.Minute},
	} {
		job.simulate(t, func(w *world) {
			if failed, _ := job.run(w); failed != 0 {
				w.Errorf("Close failed in %d workers, want none", failed)
			}
		})
	}
}

// The supervisor's own Close is the job's second timeout, if the outage lasts.
func TestLongOutageCostsAllWorkersOneTimeout(t *testing.T) {
	const limit = defaultCloseTimeout + 2*time.Second // the supervisor notices at its next attempt to connect
	for _, job := range []outageJob{
		{outage: 8 * time.Second, workers: 4},
		{outage: 30 * time.Second, workers: 4},
		{outage: 30 * time.Second, workers: 40},
	} {
		job.simulate(t, func(w *world) {
			if failed, took := job.run(w); failed != job.workers || took > limit {
				w.Errorf("%d workers gave up within %v, want %d within %v", failed, took, job.workers, limit)
			}
		})
	}
}

func TestSupervisorDeliversForWorkerThatGaveUpInShortOutage(t *testing.T) {
	job := outageJob{outage: 2 * time.Second, workers: 1, deadline: time.Second}
	job.simulate(t, func(w *world) {
		if failed, _ := job.run(w); failed != 1 {
			w.Errorf("Close failed in %d workers, want 1", failed)
		}
	})
}
