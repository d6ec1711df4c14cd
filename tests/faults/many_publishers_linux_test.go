package faults

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// startPublishers starts n publishers at once in this process. Each logs, flushes, logs and closes.
//
// They buffer in memory. With one directory, each would first check the files of all the others, and those million checks take
// longer than the timeout on a busy machine.
func startPublishers(t *testing.T, r *harness.Rig, n int) (flushed time.Duration) {
	t.Helper()
	var all, served sync.WaitGroup
	ctx, cancel := timeoutContext()
	defer cancel()
	one := func(i int, flushed func()) error {
		pub, err := publisher.New(publisher.Config{App: "etl", Worker: fmt.Sprintf("p%d", i), NATS: natsconn.Config{URL: r.Server.URL},
			Buffer: 64 << 10, BufferDir: publisher.NoBufferDir, BlockTimeout: harness.HangTimeout})
		if err != nil {
			return err
		}
		log, err := harness.NewLedgerPublisher(pub, r.Ledgers)
		if err != nil {
			return err
		}
		if err := errors.Join(log.LogRows(5, 0), log.Flush(ctx)); err != nil {
			return err
		}
		flushed()
		return errors.Join(log.LogRows(5, 0), log.Close(ctx))
	}
	begin := time.Now()
	for i := range n {
		served.Add(1)
		all.Go(func() {
			done := sync.OnceFunc(served.Done)
			defer done()
			if err := one(i, done); err != nil {
				t.Error(err)
			}
		})
	}
	served.Wait()
	flushed = time.Since(begin)
	all.Wait()
	return flushed
}

// 1,000 publishers connect at once, followed by worker processes and more rounds of short-lived publishers. All are served,
// and afterwards the server and the collector have no more file descriptors than before.
//
// The time to serve them depends on the machine's load, so it is only logged.
func TestThousandPublishersAtOnce(t *testing.T) {
	long.Costly(t)
	harness.EachDeliverySerial(t, manyPublishers)
}

func manyPublishers(t *testing.T, delivery string) {
	r := harness.External(t, harness.CollectorSpec{Delivery: delivery})
	parts := []int{r.Server.Pid(), r.Collector.Pid()}
	processes, churn := long.Or(10, 100), long.Or(1, 3)
	w := r.Worker("w0", harness.SteadyLoad) // opens everything that one publisher needs before the baseline is taken
	w.Log(10)
	r.WaitWritten(w)
	descriptors := func(pid int) int {
		n, err := harness.Descriptors(pid)
		testutil.Must(t, err)
		return n
	}
	baseline := []int{descriptors(parts[0]), descriptors(parts[1])}

	t.Logf("1,000 publishers served after %v", startPublishers(t, r, 1000))
	var many []*harness.Worker
	for i := range processes {
		name := fmt.Sprintf("q%d", i)
		many = append(many, harness.LaunchWorker(t, name, harness.WorkerSpec{Ledger: r.Ledgers, Records: 10}, r.Env(name)))
	}
	for _, one := range many {
		one.Report()
	}
	for range churn {
		startPublishers(t, r, 150)
	}
	for i, pid := range parts {
		harness.Until(t, "the descriptors to be as many as before", func() bool { return descriptors(pid) <= baseline[i] })
	}
	w.Log(10)
	r.Finish(w)
	if runs, n := len(r.Check().Runs), 1+1000+processes+churn*150; runs != n {
		t.Errorf("%d runs for %d publishers", runs, n)
	}
}
