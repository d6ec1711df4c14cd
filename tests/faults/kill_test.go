//go:build unix

package faults

import (
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
)

// A worker is killed, and the master writes what it left in its buffer file.
func TestWorkerKilledUnderLoad(t *testing.T) {
	r := harness.Embedded(t, harness.MasterSpec{}) // a master, as a program embeds it
	worker := r.Worker("w1", harness.WorkerSpec{})
	worker.Log(5000)
	r.Master.Pause() // nothing is acknowledged any more: what follows is in the buffer file alone
	worker.Log(5000)
	worker.Kill() // kill -9
	r.Master.Continue()
	r.WaitDrained()
	r.Check() // each record once, in order, no torn line
}
