//go:build unix

package faults

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

type analystSpec struct {
	URL   string
	Pause time.Duration // after each record
}

// A runTally is an analyst's tally for one run.
type runTally struct {
	Last     uint64
	Missed   uint64
	Disorder int // records and gaps that did not start at Last+1
}

// analystMain reads the log live, and reports its tally for each run on request.
func analystMain(r *harness.Role) error {
	var spec analystSpec
	if err := r.Spec(&spec); err != nil {
		return err
	}
	c, err := consumer.Start(context.Background(), consumer.Config{NATS: natsconn.Config{URL: spec.URL}, Buffer: 1 << 20})
	if err != nil {
		return err
	}
	var mu sync.Mutex
	runs := map[string]runTally{}
	note := func(run string, first, last, missed uint64) {
		mu.Lock()
		defer mu.Unlock()
		a, known := runs[run]
		if known && first != a.Last+1 {
			a.Disorder++
		}
		runs[run] = runTally{last, a.Missed + missed, a.Disorder}
	}
	go func() {
		for rec, err := range c.Records(context.Background()) {
			var gap *consumer.Gap
			switch {
			case err == nil && !rec.Foreign:
				note(rec.Run, rec.Seq, rec.Seq, 0)
			case errors.As(err, &gap) && gap.Run != "":
				note(gap.Run, gap.First, gap.Last, gap.Missed)
			}
			if spec.Pause > 0 {
				time.Sleep(spec.Pause)
			}
		}
	}()
	r.Ready(nil)
	for {
		select {
		case word := <-r.Commands():
			mu.Lock()
			r.Send(word, runs)
			mu.Unlock()
		case <-r.Stopped():
			return nil
		}
	}
}

// While two workers log, one analyst is slow, one is stopped until the server disconnects it, and one is killed. The
// survivors get an exact count of the records that they missed, and the log is unaffected.
func TestStalledConsumersCountMissedRecords(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	server := harness.StartServer(t, harness.ServerSpec{Config: "max_pending: 8MB\nwrite_deadline: \"2s\"\n"})
	r := harness.ExternalWithServer(server, harness.CollectorSpec{})
	start := func(name string, pause time.Duration) *harness.Process {
		a := harness.Start(t, harness.Command{Name: name, Role: "analyst", Spec: analystSpec{server.URL, pause}})
		a.WaitReady(nil)
		return a
	}
	slow, stopped, killed := start("slow", 10*time.Millisecond), start("stopped", 0), start("killed", 0)
	var workers []*harness.Worker
	for _, name := range []string{"w1", "w2"} {
		spec := harness.WorkerSpec{Ledger: r.Ledgers, Payload: 1000, Burst: 50, Every: 5 * time.Millisecond} // logs until it is stopped
		workers = append(workers, harness.StartWorker(t, name, spec, r.Env(name)))
	}
	harness.Until(t, "the log to grow", func() bool { return r.Collector.Stats().Written > 1000 })
	stopped.Pause()
	killed.Kill()
	harness.Until(t, "the server to cut off the one that is stopped", func() bool { return strings.Contains(server.Stderr(), "Slow Consumer Detected") })
	stopped.Continue()
	for _, a := range []*harness.Process{slow, stopped} {
		var runs map[string]runTally
		harness.Until(t, "an analyst to know what it has missed", func() bool {
			a.Request("report", &runs)
			missed := 0
			for _, run := range runs {
				if run.Missed > 0 {
					missed++
				}
			}
			return missed == len(workers)
		})
		for run, account := range runs {
			if account.Disorder > 0 {
				t.Errorf("run %s: %+v", run, account)
			}
		}
	}
	r.Finish(workers...)
	r.Check()
}
