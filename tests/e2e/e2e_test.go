//go:build unix

// Package e2e is the main job from end to end: real worker processes, a real server, files, and the independent checker.
package e2e

import (
	"fmt"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

func TestMain(m *testing.M) { harness.Main(m.Run, nil) }

// Eight workers, through each front end, some of them with several goroutines: the log has all of their records, in the order of each
// goroutine.
func TestConcurrentWorkersAreLoggedCompletelyInOrder(t *testing.T) {
	harness.EachDelivery(t, func(t *testing.T, delivery string) {
		records := long.Or(4_000, 40_000)
		r := harness.Embedded(t, harness.MasterSpec{Delivery: delivery})
		var workers []*harness.Worker
		for i := range 8 {
			workers = append(workers, r.Worker(fmt.Sprintf("w%d", i+1), harness.WorkerSpec{
				Records: records / (1 + i%2*7), Goroutines: 1 + i%2*7, FrontEnd: harness.FrontEnds()[i%len(harness.FrontEnds())], Payload: 60,
				Loggers: []string{"etl.load", "etl.extract", "orders"}, Levels: []string{"info", "warn", "error"},
			}))
		}
		r.Finish(workers...)
		if s := r.Check(); s.Written != uint64(8*records) || len(s.Runs) != 8 {
			t.Errorf("%d records of %d runs are written", s.Written, len(s.Runs))
		}
	})
}
