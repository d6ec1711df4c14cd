package publisher_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/base/private"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/format/wire"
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
			publisher.SetSupervisor(&cfg, private.Of(wrapper).Supervisor().EnableOutageLock())
			private.Of(wrapper).Supervisor().PromiseDrain()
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

// A killed master leaves its files and its workers' variables behind. Only its lock ends with it.
func TestWorkerReliesOnlyOnARunningMaster(t *testing.T) {
	for _, running := range []bool{true, false} {
		t.Run(fmt.Sprint("running=", running), func(t *testing.T) {
			state := t.TempDir()
			cfg := config(startServer(t))
			cfg.BufferDir = filepath.Join(state, "buffer")
			cfg.NATS.URLFile = filepath.Join(state, "url")
			t.Setenv("LOGBRAID_NATS_URL_FILE", cfg.NATS.URLFile)
			testutil.Must(t, os.WriteFile(cfg.NATS.URLFile, []byte(cfg.NATS.URL+"\n"), 0o600))
			lock := testutil.Value(natsconn.LockAddress(cfg.NATS.URLFile))
			defer lock.Close()
			worker := open(t, cfg)

			if !running {
				testutil.Must(t, lock.Close())
			}
			if got := worker.RelyOnSupervisor(); got != running {
				t.Errorf("the worker leaves its last records to the master: got %v, want %v", got, running)
			}
		})
	}
}
