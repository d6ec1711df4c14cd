package sim

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/task"
	"github.com/logbraid/logbraid/internal/worker/sender"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// If the buffer on disk is older than the log, the collector takes a record that the drainer appends to it for a duplicate.
func TestRelayThatLostPowerNamesItsTasksOnce(t *testing.T) {
	boot := bootID(t)
	for name, notOnDisk := range map[string]int{"current buffer": 0, "stale buffer": 50} {
		t.Run(name, func(t *testing.T) {
			eachDelivery(t, "", func(w *world) {
				buffers := filepath.Join(w.root, "buffers")
				k := w.newWorker(func(c *publisher.Config) { c.BufferDir = buffers })
				w.flush(k.log(5))
				buffer := w.copyAsOfEarlierBoot(buffers, boot)
				w.flush(k.log(notOnDisk))
				w.kill(k)
				testutil.WriteFile(w, sender.CrashPath(buffer), wire.MsgOutputMissing+"\n")
				open := []task.Task{{ID: 1, Fields: []byte(`{"trial":7}`)}}
				testutil.Must(w, task.SaveSnapshot(buffer, []task.Table{{Open: open}}))

				w.drain(filepath.Dir(buffer))
				w.quiesce()
				log := testutil.ReadFile(w, filepath.Join(w.socket.dir, layout.DefaultLog))
				if n := strings.Count(log, `"contexts":[{"trial":7}],"logbraid_tasks_sampled":true`); n != 1 {
					w.Errorf("%d records name the task, want 1", n)
				}
				if left, _ := os.ReadDir(filepath.Dir(buffer)); len(left) > 0 {
					w.Errorf("the drain has left %v", left)
				}
			})
		})
	}
}
