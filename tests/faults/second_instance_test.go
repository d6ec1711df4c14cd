//go:build unix

package faults

import (
	"fmt"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
)

// A second collector on the same directory refuses to start and names the first. When the first is killed, the next takes
// over.
func TestSecondCollectorRefusesToStart(t *testing.T) { harness.EachDelivery(t, twoCollectors) }

func twoCollectors(t *testing.T, delivery string) {
	r := harness.External(t, harness.CollectorSpec{Delivery: delivery})
	w := r.Worker("w1", harness.SteadyLoad)
	w.BeginLog(3000)
	second := harness.LaunchCollector(t, harness.CollectorSpec{URL: r.Server.URL, Dir: r.Collector.Dir, Delivery: delivery}, harness.WithName("second collector"))
	if second.Wait() == 0 || !strings.Contains(second.Stderr(), fmt.Sprint(r.Collector.Pid())) {
		t.Errorf("the second collector does not name the first (pid %d): %v\n%s", r.Collector.Pid(), second.State(), second.Stderr())
	}
	r.Collector.Kill()
	r.Collector.Restart()
	w.WaitLogged()
	r.Finish(w)
	r.Check()
}

// The same for masters.
func TestSecondMasterRefusesToStart(t *testing.T) { harness.EachDelivery(t, twoMasters) }

func twoMasters(t *testing.T, delivery string) {
	r := harness.Embedded(t, harness.MasterSpec{Delivery: delivery})
	w := r.Worker("w1", harness.SteadyLoad)
	w.BeginLog(3000)
	second := harness.LaunchMaster(t, harness.MasterSpec{Dir: r.Dir, Delivery: delivery}, harness.WithName("second master"))
	if second.Wait() == 0 || !strings.Contains(second.Stderr(), fmt.Sprint(r.Master.Pid())) {
		t.Errorf("the second master does not name the first (pid %d): %v\n%s", r.Master.Pid(), second.State(), second.Stderr())
	}
	r.Master.Kill()
	r.Master.Restart()
	w.WaitLogged()
	r.Finish(w)
	r.Check()
}

// Two workers with the same name are two runs, both complete and in order, even with a shared buffer directory.
func TestTwoWorkersWithSameName(t *testing.T) { harness.EachDelivery(t, twoWorkersWithSameName) }

func twoWorkersWithSameName(t *testing.T, delivery string) {
	r := harness.External(t, harness.CollectorSpec{Delivery: delivery})
	buffers := "LOGBRAID_BUFFER_DIR=" + r.Buffers
	a, b := r.Worker("w1", harness.SteadyLoad, buffers), r.Worker("w1", harness.SteadyLoad, buffers)
	a.BeginLog(3000)
	b.BeginLog(3000)
	a.WaitLogged()
	b.WaitLogged()
	r.Finish(a, b)
	if s := r.Check(); len(s.Runs) != 2 {
		t.Errorf("%d runs", len(s.Runs))
	}
	if left := r.BufferFiles(); len(left) != 0 {
		t.Errorf("left behind: %v", left)
	}
}
