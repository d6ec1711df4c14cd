package publisher_test

import (
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/worker/bridge"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestWrapperRetriesOnlyIfAWorkerReliedOnIt(t *testing.T) {
	for _, relies := range []bool{true, false} {
		t.Run(fmt.Sprint("relies=", relies), func(t *testing.T) {
			b := startServer(t)
			startCollector(t, b, func(n int, _ wire.Batch, _ []byte) action {
				if n <= 3 {
					return want
				}
				return commit
			})
			cfg := config(b)
			cfg.BufferDir = t.TempDir()
			publisher.SetLeftoverPause(&cfg, time.Hour)
			wantFiles := 1
			if relies {
				wantFiles = 0
				publisher.SetDrainTimeout(&cfg, time.Millisecond) // only the timeout of Close applies
			}
			wrapper := open(t, cfg)
			<-wrapper.FirstScanDone()
			publisher.SetSupervisor(&cfg, bridge.IntakeOf(wrapper).EnableOutageLock())
			bridge.IntakeOf(wrapper).PromiseDrain()
			worker := open(t, cfg)
			if relies && !worker.RelyOnSupervisor() {
				t.Fatal("the worker does not see the promise")
			}
			mustClose(t, worker)
			leftover(t, cfg.BufferDir, record.Identity{App: "etl", Worker: "w1", Run: "0000000000"}, "logs", 3)
			mustClose(t, wrapper)
			if files := testutil.Value(os.ReadDir(cfg.BufferDir)); len(files) != wantFiles {
				t.Errorf("got the files %v, want %d", files, wantFiles)
			}
		})
	}
}
