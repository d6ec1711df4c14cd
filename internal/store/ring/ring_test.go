package ring

import (
	"bytes"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

var testID = record.Identity{App: "etl", Worker: "w 3", Run: "4fK9xQ2LmP"}

// body returns a record's body of about size bytes.
func body(level record.Level, size int, msg string) []byte {
	l := encode.GetLine()
	defer l.Free()
	l.Start(time.Date(2026, 11, 21, 10, 0, 0, 0, time.UTC), level, "test", msg)
	if b := bytes.Clone(l.Finish(64 << 10)); len(b) >= size {
		return b
	}
	l.Start(time.Date(2026, 11, 21, 10, 0, 0, 0, time.UTC), level, "test", msg)
	l.Str("pad", strings.Repeat("x", size))
	return bytes.Clone(l.Finish(1 << 20))
}

// line returns the line that the ring makes of a body.
func line(body []byte, seq uint64) []byte {
	return wire.AppendSeqEnd(wire.AppendTrailer(bytes.Clone(body), testID), seq)
}

// parseWriterAndIndex parses a line's message: its writer, and its index among that writer's records.
func parseWriterAndIndex(t *testing.T, line []byte) (writer, i int) {
	t.Helper()
	rec, err := record.Parse(line)
	testutil.Must(t, err)
	if _, err := fmt.Sscanf(rec.Msg, "%d %d", &writer, &i); err != nil {
		t.Fatal(err)
	}
	return writer, i
}

// forEachBacking runs f on a ring in memory and on one in a file.
func forEachBacking(t *testing.T, size int, f func(t *testing.T, r *Ring)) {
	t.Helper()
	t.Run("memory", func(t *testing.T) {
		r, err := New(size, testID)
		testutil.Must(t, err)
		t.Cleanup(func() { _ = r.Close() })
		f(t, r)
	})
	t.Run("file", func(t *testing.T) {
		r, err := Create(filepath.Join(t.TempDir(), FileName(testID)), size, Owner{Identity: testID, SubjectPrefix: "logs"})
		testutil.Must(t, err)
		t.Cleanup(func() { _ = r.Remove() })
		f(t, r)
	})
}

func mustAppend(t *testing.T, r *Ring, b []byte) uint64 {
	t.Helper()
	seq, err := r.Append(b, 100)
	testutil.Must(t, err)
	return seq
}

func TestBatchCountsDrops(t *testing.T) {
	forEachBacking(t, minCapacity, func(t *testing.T, r *Ring) {
		b := body(record.Info, 0, "m")
		drop := func(want uint64) {
			t.Helper()
			if seq, err := r.CountDrop(record.Debug, DropFull); err != nil || seq != want {
				t.Fatalf("drop: %d, %v, want %d", seq, err, want)
			}
		}
		mustAppend(t, r, b) // 1
		drop(2)
		drop(3)
		mustAppend(t, r, b) // 4
		drop(5)

		_, batch, _ := r.PeekBatch(1<<20, 1000)
		if want := (wire.Batch{Run: testID.Run, First: 1, Last: 4, Count: 2, Dropped: 2, Oldest: 1, Full: 1}); batch != want {
			t.Errorf("batch %+v, want %+v", batch, want)
		}
		r.Release(1)
		_, batch, _ = r.PeekBatch(1<<20, 1000)
		if want := (wire.Batch{Run: testID.Run, First: 4, Last: 4, Count: 1, Dropped: 2, Oldest: 4}); batch != want {
			t.Errorf("batch %+v, want %+v", batch, want)
		}
		if ok := r.RejectOldest(); !ok || r.Stats().Dropped[record.Info][DropRejected] != 1 {
			t.Errorf("discarded: %v, %+v", ok, r.Stats())
		}
		mustAppend(t, r, b) // 6
		_, batch, _ = r.PeekBatch(1<<20, 1000)
		if want := (wire.Batch{Run: testID.Run, First: 6, Last: 6, Count: 1, Dropped: 4, Oldest: 6}); batch != want {
			t.Errorf("after discarding: batch %+v, want %+v", batch, want)
		}
		end := r.Seal()
		if want := (wire.Batch{Run: testID.Run, First: 7, Last: 6, Dropped: 4, Oldest: 7, End: true}); end != want {
			t.Errorf("end %+v, want %+v", end, want)
		}
		if _, err := r.Append(b, 100); !errors.Is(err, ErrSealed) {
			t.Errorf("append after seal: %v", err)
		}
		if _, err := r.CountDrop(record.Info, DropFull); !errors.Is(err, ErrSealed) {
			t.Errorf("drop after seal: %v", err)
		}
		s := r.Stats()
		if s.LastSeq != 6 || s.Admitted != 3 || s.Pending != 1 || s.TotalDropped() != 4 ||
			s.Dropped[record.Debug][DropFull] != 3 || s.Dropped[record.Info][DropRejected] != 1 {
			t.Errorf("stats %+v", s)
		}
	})
}

func TestAppendToFullRingConsumesNoSeq(t *testing.T) {
	forEachBacking(t, minCapacity, func(t *testing.T, r *Ring) {
		b := body(record.Info, 1000, "m")
		fillTo := func(quota int) int {
			for {
				before := r.Stats().LastSeq
				if _, err := r.Append(b, quota); err != nil {
					if !errors.Is(err, ErrFull) || r.Stats().LastSeq != before {
						t.Fatalf("%v, last seq %d, was %d", err, r.Stats().LastSeq, before)
					}
					return r.FillPercent()
				}
			}
		}
		for _, quota := range []int{70, 90, 100} {
			if fill := fillTo(quota); fill > quota || fill < quota-15 {
				t.Errorf("share %d: %d percent full", quota, fill)
			}
		}
		if _, err := r.Append(make([]byte, minCapacity), 100); !errors.Is(err, ErrTooLong) {
			t.Errorf("too long: %v", err)
		}
		r.Release(2)
		mustAppend(t, r, b)
	})
}

// The index is as bounded as the data.
func TestRingIsFullWhenIndexSlotsRunOut(t *testing.T) {
	r, err := New(minCapacity, testID)
	testutil.Must(t, err)
	n := 0
	for ; ; n++ {
		if _, err := r.Append([]byte("{"), 100); err != nil {
			break
		}
	}
	if uint64(n) != r.info.layout.slots || r.FillPercent() != 100 {
		t.Errorf("%d records in %d slots, %d percent", n, r.info.layout.slots, r.FillPercent())
	}
	p, b, _ := r.PeekBatch(1<<20, 1<<20)
	if b.Count != n || bytes.Count(p, []byte("\n")) != n {
		t.Errorf("batch of %d records", b.Count)
	}
}

func TestEmptiedRingReusesFirstPages(t *testing.T) {
	r, err := New(1<<20, testID)
	testutil.Must(t, err)
	b := body(record.Info, 0, "m")
	for range 10_000 {
		r.Release(mustAppend(t, r, b))
	}
	if r.end > 1000 {
		t.Errorf("a ring that was always emptied ends at %d", r.end)
	}
}

func TestNewRejectsLongIdentityAndTinyCapacity(t *testing.T) {
	id := testID
	id.App = strings.Repeat("a", staticHeaderSize)
	if _, err := New(minCapacity, id); err == nil {
		t.Error("a name that has no place in the header was taken")
	}
	if _, err := New(10, testID); err == nil {
		t.Error("a ring of 10 bytes was made")
	}
}

// Many goroutines append and one releases. The seqs have no gap, each goroutine's records are in order, and each line is
// whole.
func TestConcurrentAppendsKeepOrder(t *testing.T) {
	forEachBacking(t, 64<<10, func(t *testing.T, r *Ring) {
		const writers, each = 8, 3000
		full := make(chan struct{}, 1)
		room := sync.NewCond(&sync.Mutex{})
		var wg sync.WaitGroup
		for w := range writers {
			wg.Go(func() {
				for i := range each {
					b := body(record.Info, 0, fmt.Sprintf("%d %d", w, i))
					for {
						if i%10 == 9 {
							if _, err := r.CountDrop(record.Info, DropFull); err != nil {
								t.Error(err)
							}
							break
						}
						room.L.Lock()
						_, err := r.Append(b, 100)
						if err == nil {
							room.L.Unlock()
							select {
							case full <- struct{}{}:
							default:
							}
							break
						}
						room.Wait()
						room.L.Unlock()
					}
				}
			})
		}
		done := make(chan struct{})
		go func() { wg.Wait(); close(done) }()

		next := make([]int, writers)
		var seq, dropped uint64
		total := 0
		tail := wire.AppendTrailer(nil, testID)
		take := func() {
			p, b, ok := r.PeekBatch(8<<10, 1000)
			if !ok {
				return
			}
			b.CRC = wire.Checksum(p)
			if err := b.Check(p, tail); err != nil {
				t.Error(err)
			}
			if b.First <= seq || b.Last-seq-uint64(b.Count) != b.Dropped-dropped {
				t.Errorf("batch %+v after seq %d with %d dropped", b, seq, dropped)
			}
			seq, dropped = b.Last, b.Dropped
			for l := range bytes.Lines(p) {
				w, i := parseWriterAndIndex(t, l)
				if i != next[w] {
					t.Errorf("writer %d: record %d, want %d", w, i, next[w])
				}
				next[w] = i + 1
				if next[w]%10 == 9 {
					next[w]++
				}
				total++
			}
			room.L.Lock()
			r.Release(b.Last)
			room.Broadcast()
			room.L.Unlock()
		}
		for running := true; running; {
			select {
			case <-full:
			case <-done:
				running = false
			case <-time.After(10 * time.Millisecond): // the last release may have freed too little room for the waiting goroutines
			}
			take()
		}
		for r.Stats().Pending > 0 {
			take()
		}
		if total != writers*each*9/10 {
			t.Errorf("%d records came through, want %d", total, writers*each*9/10)
		}
		if end := r.Seal(); end.Last != writers*each || end.Dropped != writers*each/10 {
			t.Errorf("end %+v", end)
		}
	})
}

// Close frees the memory, even of a ring without a file. Only the counters remain, and every method reports that the ring is
// closed without accessing the memory.
func TestClosedRingKeepsStatsAndRejectsAppends(t *testing.T) {
	forEachBacking(t, 1<<20, func(t *testing.T, r *Ring) {
		mustAppend(t, r, body(record.Info, 100, "m"))
		if _, err := r.CountDrop(record.Debug, DropFull); err != nil {
			t.Fatal(err)
		}
		before, end := r.Stats(), r.Seal()
		before.Sealed, before.UsedBytes = true, 0
		for range 2 {
			testutil.Must(t, r.Close())
		}
		if s := r.Stats(); s != before {
			t.Errorf("stats %+v, were %+v", s, before)
		}
		if got := r.Seal(); got != end {
			t.Errorf("end %+v, was %+v", got, end)
		}
		if _, err := r.Append(body(record.Info, 100, "m"), 100); !errors.Is(err, ErrSealed) {
			t.Errorf("append: %v", err)
		}
		if _, err := r.CountDrop(record.Debug, DropFull); !errors.Is(err, ErrSealed) {
			t.Errorf("drop: %v", err)
		}
		if admitted, released := r.Progress(); admitted != 1 || released != 0 {
			t.Errorf("progress %d, %d", admitted, released)
		}
		if count, _, _ := r.UnreportedDrops(); r.FillPercent() != 0 || count != 1 {
			t.Errorf("fill %d, unreported %d", r.FillPercent(), count)
		}
	})
}

// An empty ring can be sealed permanently; one that holds a record cannot yet.
func TestSealIfEmpty(t *testing.T) {
	forEachBacking(t, 1<<20, func(t *testing.T, r *Ring) {
		seq := mustAppend(t, r, body(record.Info, 100, "m"))
		if r.SealIfEmpty() {
			t.Error("sealed with a record held")
		}
		mustAppend(t, r, body(record.Info, 100, "m"))
		r.Release(seq + 1)
		first, again := r.SealIfEmpty(), r.SealIfEmpty()
		if !first || !again || !r.Stats().Sealed {
			t.Error("not sealed")
		}
		if _, err := r.Append(body(record.Info, 100, "m"), 100); !errors.Is(err, ErrSealed) {
			t.Errorf("append: %v", err)
		}
	})
}
