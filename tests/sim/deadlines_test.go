package sim

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestRenamedFileIsReopenedWithinASecond(t *testing.T) {
	eachDelivery(t, "", func(w *world) {
		k := w.newWorker()
		w.flush(k.log(10))
		path := filepath.Join(w.socket.dir, layout.DefaultLog)
		testutil.Must(w, os.Rename(path, path+".1"))
		time.Sleep(time.Second + time.Millisecond)
		w.flush(k.log(1))
		if info, err := os.Stat(path); err != nil || info.Size() == 0 {
			w.Error("the record is not in a new file:", err)
		}
	})
}

func TestCloseGivesUpAtItsTimeout(t *testing.T) {
	eachDelivery(t, "", func(w *world) {
		const timeout = 3 * time.Second
		k := w.newWorker(func(c *publisher.Config) { c.CloseTimeout = timeout })
		w.flush(k.log(10))
		k.link.cut(time.Hour)
		began := time.Now()
		err := k.log(10).Close(w.Context())
		if took := time.Since(began); err == nil || took < timeout || took > timeout+time.Second {
			w.Errorf("Close returned %v after %v", err, took)
		}
	})
}

func TestNextCollectorTakesOverAtOnce(t *testing.T) {
	eachDelivery(t, "", func(w *world) {
		k := w.newWorker()
		w.flush(k.log(10))
		w.links[0].cut(0)
		w.stopCollector()
		began := time.Now()
		w.startCollector()
		if took := time.Since(began); took > 100*time.Millisecond {
			w.Error("the start took", took)
		}
		w.closeAndCheck(k.log(10))
	})
}
