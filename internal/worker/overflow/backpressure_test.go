package overflow

import (
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A flood is a goroutine that logs into a growing buffer as fast as the gate lets it.
type flood struct {
	*harness
	logged atomic.Int64 // bytes
}

const floodRecordSize = 64 << 10

var limited = Config{Block: true, MaxBacklog: 14 << 20}

func startFlood(t *testing.T, cfg Config, total int64) *flood {
	id := record.Identity{App: "etl", Worker: "w3", Run: "4fK9xQ2LmP"}
	r, err := ring.Create(filepath.Join(t.TempDir(), ring.FileName(id)), 16<<20, ring.Owner{Identity: id, UnlimitedBuffer: true})
	testutil.Must(t, err)
	f := &flood{harness: &harness{newTestGate(r, cfg), t}}
	done := make(chan struct{})
	go func() {
		defer close(done)
		body := []byte(`{"msg":"` + strings.Repeat("x", floodRecordSize) + `"`)
		for f.logged.Load() < total && f.Put(record.Info, body) == nil {
			f.logged.Add(floodRecordSize)
		}
	}()
	t.Cleanup(func() {
		if s := r.Stats(); s.TotalDropped() > 0 {
			t.Errorf("got %d drops, want none", s.TotalDropped())
		}
		r.Seal()
		f.Close()
		<-done
		testutil.Must(t, r.Remove())
	})
	synctest.Wait()
	return f
}

// deliver acknowledges about a mebibyte for each of n batches.
func (f *flood) deliver(n int) {
	for range n {
		testutil.Must(f.t, f.ring.AdvanceSegment())
		f.ack(15)
		synctest.Wait()
	}
}

func (f *flood) wantBacklog(when string, leastMiB, mostMiB int) {
	f.t.Helper()
	if got := f.ring.UsedBytes() >> 20; got < leastMiB || got > mostMiB {
		f.t.Errorf("%s: the buffer holds %d MiB, want %d to %d", when, got, leastMiB, mostMiB)
	}
}

func TestSlowCollectorGivesBackpressure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := startFlood(t, limited, 64<<20)
		for range 20 {
			time.Sleep(blockTimeout - time.Second) // virtual
			f.deliver(1)
			f.wantBacklog("after a batch", 13, 14)
		}
		if got := f.BacklogPercent(); got != 100 {
			t.Errorf("reported as %d%% full, want 100%%", got)
		}
	})
}

func TestBufferGrowsInOutage(t *testing.T) {
	for name, beginOutage := range map[string]func(*flood){
		"no collector":     (*flood).OnOutage,
		"silent collector": func(*flood) { time.Sleep(blockTimeout) }, // virtual
	} {
		synctest.Test(t, func(t *testing.T) {
			f := startFlood(t, limited, 20<<20)
			f.wantBacklog("before "+name, 14, 14)
			beginOutage(f)
			synctest.Wait()
			f.wantBacklog(name, 20, 20)
		})
	}
}

func TestBacklogShrinksAfterOutageWhileCallsContinue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := startFlood(t, limited, 80<<20)
		body := []byte(`{"msg":"` + strings.Repeat("x", floodRecordSize) + `"`)
		for f.ring.UsedBytes() < 24<<20 { // the records of an outage
			_, err := f.ring.Append(body, 100)
			testutil.Must(t, err)
		}
		f.backlog.lift()
		before := f.logged.Load()
		f.deliver(10)
		if got := (f.logged.Load() - before) >> 20; got < 3 || got > 6 {
			t.Errorf("%d MiB were logged while 10 MiB were delivered, want about half", got)
		}
		f.deliver(20)
		f.wantBacklog("in the end", 13, 14)
	})
}

func TestGrowingBufferDoesNotWaitIfAskedNotTo(t *testing.T) {
	for name, cfg := range map[string]Config{"unlimited": {Block: true}, "shed": {MaxBacklog: limited.MaxBacklog}} {
		synctest.Test(t, func(t *testing.T) {
			startFlood(t, cfg, 20<<20).wantBacklog(name, 20, 20)
		})
	}
}
