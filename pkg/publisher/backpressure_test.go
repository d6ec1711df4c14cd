package publisher

import (
	"log/slog"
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

func startFlood(t *testing.T, cfg Config, total int64) *flood {
	id := record.Identity{App: "etl", Worker: "w3", Run: "4fK9xQ2LmP"}
	r, err := ring.Create(filepath.Join(t.TempDir(), ring.FileName(id)), defaultBufferSize, ring.Owner{Identity: id, UnlimitedBuffer: true})
	testutil.Must(t, err)
	cfg.Diagnostics = slog.New(slog.DiscardHandler)
	f := &flood{harness: &harness{newOverflowGate(r, cfg.withDefaults(), func() {}), t}}
	done := make(chan struct{})
	go func() {
		defer close(done)
		body := []byte(`{"msg":"` + strings.Repeat("x", floodRecordSize) + `"`)
		for f.logged.Load() < total && f.put(record.Info, body) == nil {
			f.logged.Add(floodRecordSize)
		}
	}()
	t.Cleanup(func() {
		if s := r.Stats(); s.TotalDropped() > 0 {
			t.Errorf("got %d drops, want none", s.TotalDropped())
		}
		r.Seal()
		f.close()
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
	for name, cfg := range map[string]Config{"default": {}, "unlimited output of a command": {Buffer: Unlimited, isWrapper: true}} {
		synctest.Test(t, func(t *testing.T) {
			f := startFlood(t, cfg, 64<<20)
			for range 20 {
				time.Sleep(defaultTimeout - time.Second) // virtual
				f.deliver(1)
				f.wantBacklog(name, 13, 14)
			}
			if got := f.backlog.fillPercent(); got != 100 {
				t.Errorf("%s: reported as %d%% full, want 100%%", name, got)
			}
		})
	}
}

func TestBufferGrowsInOutage(t *testing.T) {
	for name, beginOutage := range map[string]func(*flood){
		"no collector":     (*flood).onOutage,
		"silent collector": func(*flood) { time.Sleep(defaultTimeout) }, // virtual
	} {
		synctest.Test(t, func(t *testing.T) {
			f := startFlood(t, Config{}, 20<<20)
			f.wantBacklog("before "+name, 14, 14)
			beginOutage(f)
			synctest.Wait()
			f.wantBacklog(name, 20, 20)
		})
	}
}

func TestBacklogShrinksAfterOutageWhileCallsContinue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := startFlood(t, Config{}, 80<<20)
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
	for name, cfg := range map[string]Config{"unlimited": {Buffer: Unlimited}, "shed": {Overflow: "shed"}} {
		synctest.Test(t, func(t *testing.T) {
			startFlood(t, cfg, 20<<20).wantBacklog(name, 20, 20)
		})
	}
}
