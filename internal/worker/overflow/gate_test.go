package overflow

import (
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// harness is a Gate without a sender: the test is the sender.
type harness struct {
	*Gate
	t *testing.T
}

func newHarness(t *testing.T, mode string) *harness {
	t.Helper()
	r, err := ring.New(64<<10, record.Identity{App: "etl", Worker: "w3", Run: "4fK9xQ2LmP"})
	testutil.Must(t, err)
	t.Cleanup(func() { _ = r.Close() })
	cfg := Config{Block: mode == "block"}
	return &harness{newTestGate(r, cfg), t}
}

const blockTimeout = 5 * time.Second

func newTestGate(r *ring.Ring, cfg Config) *Gate {
	cfg.BlockTimeout, cfg.Diagnostics, cfg.WakeSender = blockTimeout, slog.New(slog.DiscardHandler), func() {}
	return NewGate(r, cfg)
}

func (h *harness) log(level record.Level) error {
	l := encode.GetLine()
	defer l.Free()
	l.Start(time.Now(), level, "test", "m")
	l.Str("pad", strings.Repeat("x", 800))
	return h.Put(level, l.Finish(4<<10))
}

// fill leaves no room, not even for a short record.
func (h *harness) fill() {
	h.t.Helper()
	for _, size := range []int{800, 1} {
		for {
			l := encode.GetLine()
			l.Start(time.Now(), record.Warn, "test", "m")
			l.Str("pad", strings.Repeat("x", size))
			_, err := h.ring.Append(l.Finish(4<<10), 100)
			l.Free()
			if errors.Is(err, ring.ErrFull) {
				break
			}
			testutil.Must(h.t, err)
		}
	}
}

// ack acknowledges the n oldest records, and does what the sender does after that.
func (h *harness) ack(n int) {
	if _, b, ok := h.ring.PeekBatch(1<<20, n); ok {
		h.ring.Release(b.Last)
	}
	h.OnProgress()
	h.ReportDrops()
}

// messages returns the messages of the publisher's own records in the ring.
func (h *harness) messages() (own []string) {
	for {
		p, b, ok := h.ring.PeekBatch(1<<20, 1)
		if !ok {
			return own
		}
		r, err := record.Parse(p)
		testutil.Must(h.t, err)
		if r.Logger == wire.OwnLogger {
			count, _ := r.Get("count")
			if count == nil {
				count, _ = r.Get("dropped")
			}
			own = append(own, r.Msg+" "+string(count))
		}
		h.ring.Release(b.Last)
	}
}

// In an outage the first call waits for the whole BLOCK_TIMEOUT. Calls queued after it wait no longer, and later calls do
// not wait.
func TestBlockTimeoutOncePerOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHarness(t, "block")
		h.fill()
		start := time.Now()
		var wg sync.WaitGroup
		for range 10 {
			wg.Go(func() {
				if err := h.log(record.Info); err != nil {
					t.Error(err)
				}
				if d := time.Since(start); d != 5*time.Second {
					t.Errorf("a call waited %v, want 5s", d)
				}
			})
		}
		synctest.Wait()
		wg.Wait()
		before := time.Now()
		for range 100 {
			testutil.Must(t, h.log(record.Info))
		}
		if d := time.Since(before); d != 0 {
			t.Errorf("later calls waited %v, want 0s", d)
		}
		s := h.ring.Stats()
		if s.TotalDropped() != 110 || s.Dropped[record.Info][ring.DropTimeout] != 10 || s.Dropped[record.Info][ring.DropFull] != 100 {
			t.Errorf("got %+v, want 110 drops at info: 10 for the timeout and 100 for a full buffer", s)
		}
		// The next outage gets a new timeout.
		for h.ring.Stats().Pending > 0 {
			h.ack(10)
		}
		h.ack(1)
		h.fill()
		before = time.Now()
		_ = h.log(record.Info)
		if d := time.Since(before); d != 5*time.Second {
			t.Errorf("in the next outage a call waited %v, want 5s", d)
		}
	})
}

// As long as acknowledgements keep arriving, nothing is dropped: calls are slowed to the collector's rate.
func TestOverflowBlockAppliesBackpressure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHarness(t, "block")
		h.fill()
		stop := make(chan struct{})
		go func() {
			for {
				select {
				case <-stop:
					return
				case <-time.After(4 * time.Second):
					h.ack(2)
				}
			}
		}()
		for range 20 {
			start := time.Now()
			testutil.Must(t, h.log(record.Debug))
			if d := time.Since(start); d > 5*time.Second {
				t.Errorf("a call waited %v, want at most 5s", d)
			}
		}
		close(stop)
		if s := h.ring.Stats(); s.TotalDropped() != 0 {
			t.Errorf("got %+v, want no drops", s)
		}
	})
}

// As long as records are acknowledged no call gives up, however long it waits. Blocked calls continue in order, even while
// others keep logging.
func TestBlockedCallsResumeInOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHarness(t, "block")
		h.fill()
		round, resumed := 0, make([]int, 20)
		for i := range resumed {
			go func() {
				if err := h.log(record.Debug); err != nil {
					t.Error(err)
				}
				resumed[i] = round
			}()
			synctest.Wait()
		}
		for h.blockedCount.Load() > 0 {
			round++
			time.Sleep(4 * time.Second) // virtual
			h.ack(1)
			synctest.Wait()
		}
		if !slices.IsSorted(resumed) || resumed[0] == 0 || round < 5 {
			t.Errorf("the calls resumed after %v acknowledgements in %v rounds, "+
				"want sorted counts above 0 and at least 5 rounds",
				resumed, round)
		}
		if s := h.ring.Stats(); s.TotalDropped() != 0 || h.shedding.Load() {
			t.Errorf("got %+v and shedding %v, want no drops and no shedding", s, h.shedding.Load())
		}
	})
}

func TestCloseUnblocksLogCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHarness(t, "block")
		h.fill()
		start := time.Now()
		done := make(chan error)
		go func() { done <- h.log(record.Info) }()
		synctest.Wait()
		h.Close()
		if err := <-done; err != nil || time.Since(start) != 0 {
			t.Errorf("got %v after %v, want no error and no wait", err, time.Since(start))
		}
		h.ring.Seal()
		if err := h.log(record.Info); !errors.Is(err, ring.ErrSealed) {
			t.Errorf("after the end of the run: got %v, want ring.ErrSealed", err)
		}
	})
}

// Trace and debug are shed first, then info. The last part of the buffer is reserved for warnings and above.
func TestShedsBySeverity(t *testing.T) {
	h := newHarness(t, "shed")
	kept := func(level record.Level, maxBytes int) {
		t.Helper()
		for range 100 {
			testutil.Must(t, h.log(level))
		}
		if fill := h.ring.FillPercent(); fill > maxBytes || fill < maxBytes-5 {
			t.Errorf("%v fills the buffer to %d percent, want %d", level, fill, maxBytes)
		}
	}
	kept(record.Trace, 70)
	kept(record.Debug, 70)
	kept(record.Info, 90)
	kept(record.Warn, 100)
	before := h.ring.Stats().Pending
	h.ack(3)
	for _, level := range []record.Level{record.Info, record.Debug, record.Error} {
		testutil.Must(t, h.log(level))
	}
	// Three records were released, one drop report was added, and only the error was admitted.
	if held := h.ring.Stats().Pending; held != before-3+1+1 {
		t.Errorf("held %d, before %d; want %v held", held, before, before-3+1+1)
	}
}

func TestDropsAreReportedOnceThereIsRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHarness(t, "shed")
		h.fill()
		for range 7 {
			_ = h.log(record.Info)
		}
		h.ReportDrops()
		if _, b, _ := h.ring.PeekBatch(1<<20, 1000); b.Dropped != 0 {
			t.Errorf("got %v drops reported in a full buffer, want 0", b.Dropped)
		}
		h.ack(2) // room for one record
		for range 3 {
			_ = h.log(record.Info)
		}
		h.ack(2) // within the same second: not yet
		time.Sleep(2 * time.Second)
		h.ack(1)
		for h.ring.FillPercent() > lowWaterPercent {
			h.ack(1)
		}
		got := strings.Join(h.messages(), ", ")
		if want := "records dropped 7, records dropped 3"; got != want {
			t.Errorf("told %q, want %q", got, want)
		}
		if h.dropping.Load() || !h.shedding.Load() {
			t.Errorf("got dropping %v and shedding %v, want false and true", h.dropping.Load(), h.shedding.Load())
		}
		if count, _, _ := h.ring.UnreportedDrops(); count != 0 {
			t.Errorf("got %d unreported drops, want 0", count)
		}
	})
}

// The run must not end with unreported drops, nor while it holds a record that may yet be dropped.
func TestSealWaitsForDropReport(t *testing.T) {
	h := newHarness(t, "shed")
	mustNotSeal := func(reason string) {
		t.Helper()
		if h.TrySeal() {
			t.Fatalf("sealed with %s, want the buffer still open", reason)
		}
	}
	h.fill()
	_ = h.log(record.Info)
	mustNotSeal("untold drops")
	h.ack(5)
	if count, _, _ := h.ring.UnreportedDrops(); count != 0 {
		t.Fatalf("got %v unreported drops although there was room, want 0", count)
	}
	mustNotSeal("records held")
	for h.ring.Stats().Pending > 0 {
		if _, b, ok := h.ring.PeekBatch(1<<20, 1); ok {
			h.ring.Release(b.Last)
		}
	}
	h.OnProgress()
	mustNotSeal("an outage that is not over")
	h.ReportDrops()
	if !h.TrySeal() {
		t.Fatal("TrySeal returned false, want true")
	}
	if err := h.log(record.Info); !errors.Is(err, ring.ErrSealed) {
		t.Errorf("after the end of the run: got %v, want ring.ErrSealed", err)
	}
}

// A log call that began before Close buffers its record after the sender has found the buffer empty, and the collector
// rejects it.
func TestSealWaitsUntilRejectionIsReported(t *testing.T) {
	h := newHarness(t, "block")
	testutil.Must(t, h.log(record.Error))
	if h.TrySeal() {
		t.Fatal("sealed with a record held")
	}
	h.ring.RejectOldest()
	h.OnDrop()
	if h.TrySeal() {
		t.Fatal("sealed with the rejection untold")
	}
	h.ReportDrops()
	if got := strings.Join(h.messages(), ", "); got != "records dropped 1" {
		t.Errorf(`got messages %q, want "records dropped 1"`, got)
	}
	if !h.TrySeal() {
		t.Fatal("TrySeal returned false, want true")
	}
	if count, _, _ := h.ring.UnreportedDrops(); count != 0 {
		t.Errorf("got %d unreported drops, want 0", count)
	}
}

func TestRecordLargerThanBufferIsDropped(t *testing.T) {
	h := newHarness(t, "block")
	testutil.Must(t, h.Put(record.Error, make([]byte, 65<<10)))
	h.ReportDrops()
	if got := strings.Join(h.messages(), ", "); got != "records dropped 1" {
		t.Errorf(`got messages %q, want "records dropped 1"`, got)
	}
}

// A buffer that fills and drains many times a second must not flood the program's stderr. The log still reports every drop.
func TestDropWarningIsRateLimited(t *testing.T) {
	for mode, warning := range map[string]string{"shed": "dropping records", "block": "shedding records"} {
		synctest.Test(t, func(t *testing.T) {
			h := newHarness(t, mode)
			var stderr strings.Builder
			h.diag, h.timeout = slog.New(slog.NewTextHandler(&stderr, nil)), time.Millisecond
			for range 25 {
				h.fill()
				if err := h.log(record.Info); err != nil || !h.dropping.Load() {
					t.Fatalf("%s: got error %v and dropping %v, want a drop without an error",
						mode, err, h.dropping.Load())
				}
				h.ack(1000)
				if h.dropping.Load() {
					t.Fatalf("%s: still dropping, want the outage ended", mode)
				}
				time.Sleep(time.Second)
			}
			synctest.Wait()
			if n := strings.Count(stderr.String(), warning); n != 3 {
				t.Errorf("%s: %d warnings in 25 s, want 3", mode, n)
			}
			if n := h.reportedStats.TotalDropped(); n != 25 {
				t.Errorf("%s: %d drops reported in the log, want 25", mode, n)
			}
		})
	}
}
