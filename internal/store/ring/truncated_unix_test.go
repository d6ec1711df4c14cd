//go:build unix

package ring

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func createTruncatable(t *testing.T, size int, unlimited bool) *Ring {
	t.Helper()
	if testutil.Race {
		t.Skip("a fault in an atomic store is fatal under the race detector")
	}
	r, err := Create(filepath.Join(t.TempDir(), FileName(testID)), size, Owner{Identity: testID, UnlimitedBuffer: unlimited})
	testutil.Must(t, err)
	t.Cleanup(func() { _ = r.Close() })
	return r
}

// truncateFiles cuts each of the ring's files that is longer than size.
func truncateFiles(t *testing.T, r *Ring, size int64) {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(filepath.Dir(r.Path()), "*"))
	testutil.Must(t, err)
	for _, name := range names {
		st, err := os.Stat(name)
		testutil.Must(t, err)
		testutil.Must(t, os.Truncate(name, min(size, st.Size())))
	}
}

func mustMaintain(t *testing.T, r *Ring) {
	t.Helper()
	_, err := r.Maintain()
	testutil.Must(t, err)
}

// Whichever call meets the truncation first, only the records that the file held are lost, and the file is rewritten.
func TestTruncatedFileIsRewritten(t *testing.T) {
	short, long := body(record.Info, 0, "m"), body(record.Info, 3*pageSize, "extends the file")
	calls := map[string]func(r *Ring) []byte{
		"Maintain":    func(r *Ring) []byte { return nil },
		"Stats":       func(r *Ring) []byte { r.Stats(); r.FillPercent(); r.Progress(); return nil },
		"PeekBatch":   func(r *Ring) []byte { r.PeekBatch(1<<20, 10); return nil },
		"SetExiting":  func(r *Ring) []byte { r.SetExiting(false); return nil },
		"CountDrop":   func(r *Ring) []byte { _, _ = r.CountDrop(record.Info, DropFull); return nil },
		"Append":      func(r *Ring) []byte { seq, _ := r.Append(short, 100); return line(short, seq) },
		"long Append": func(r *Ring) []byte { seq, _ := r.Append(long, 100); return line(long, seq) },
		"PendingRecords": func(r *Ring) (found []byte) {
			for _, l := range r.PendingRecords(0) {
				found = append(found, l...)
			}
			return found
		},
	}
	for name, call := range calls {
		for _, held := range []uint64{0, 3} {
			t.Run(fmt.Sprint(name, "/", held), func(t *testing.T) {
				r := createTruncatable(t, 1<<20, false)
				for range held {
					mustAppend(t, r, short)
				}
				truncateFiles(t, r, 0)
				want := call(r)
				mustMaintain(t, r)
				want = append(want, line(short, mustAppend(t, r, short))...)
				r.PeekBatch(1<<20, 10)
				if r.LostCount() != held || !r.Durable() || r.HeaderIsStale() {
					t.Errorf("%d records are lost, want %d; spilled: %v", r.LostCount(), held, r.SpillErr())
				}
				if got := releaseBatches(t, reopen(t, r), 100); !bytes.Equal(got, want) {
					t.Errorf("a drainer sends %.200q, want %.200q", got, want)
				}
			})
		}
	}
}

func TestBatchInFlightSurvivesTruncation(t *testing.T) {
	for _, maintained := range []bool{false, true} {
		r, b := createTruncatable(t, 1<<20, false), body(record.Info, 0, "m")
		want := append(line(b, mustAppend(t, r, b)), line(b, mustAppend(t, r, b))...)
		lines, batch, _ := r.PeekBatch(1<<20, 10)
		mustAppend(t, r, b)
		truncateFiles(t, r, 0)
		if maintained {
			mustMaintain(t, r)
		}
		if !bytes.Equal(lines, want) {
			t.Errorf("the batch is %q, want %q", lines, want)
		}
		if n := r.Release(batch.Last); n != 2 || r.LostCount() != 1 || r.Stats().Pending != 0 {
			t.Errorf("released %d, lost %d and holds %d records, want 2, 1 and 0", n, r.LostCount(), r.Stats().Pending)
		}
	}
}

func TestPartialTruncationKeepsIntactRecords(t *testing.T) {
	r, b := createTruncatable(t, 1<<20, false), body(record.Info, 1000, "m")
	var want []byte
	for i := range 20 {
		if l := line(b, mustAppend(t, r, b)); i < 5 {
			want = append(want, l...)
		}
	}
	truncateFiles(t, r, int64(r.layout.dataOffset())+int64(len(want))+10)
	if got := releaseBatches(t, r, 100); !bytes.Equal(got, want) || r.LostCount() != 15 {
		t.Errorf("sent %d bytes and lost %d records, want %d and 15", len(got), r.LostCount(), len(want))
	}
}

func TestHoleInBatchIsNotSent(t *testing.T) {
	r, b := createTruncatable(t, 1<<20, false), body(record.Info, 1000, "m")
	want := line(b, mustAppend(t, r, b))
	for range 10 {
		mustAppend(t, r, b)
	}
	truncateFiles(t, r, int64(r.layout.dataOffset())+int64(len(want)))
	long := body(record.Info, 8*pageSize, "extends the file")
	mustAppend(t, r, long)
	if got, _, _ := r.PeekBatch(1<<20, 100); !bytes.Equal(got, want) || r.LostHeldCount() != 10 {
		t.Errorf("the batch has %d bytes, and %d records are lost; want %d and 10", len(got), r.LostHeldCount(), len(want))
	}
}

func TestPartOfHeaderIsRewritten(t *testing.T) {
	for _, size := range []int64{100, staticHeaderSize + 8, pageSize} {
		r, b := createTruncatable(t, 1<<20, false), body(record.Info, 0, "m")
		truncateFiles(t, r, size)
		want := line(b, mustAppend(t, r, b))
		mustMaintain(t, r)
		if got := releaseBatches(t, reopen(t, r), 100); !bytes.Equal(got, want) {
			t.Errorf("cut at %d: a drainer sends %q, want %q", size, got, want)
		}
	}
}

// The sender faults outside the lock, and a log call spills everything before the sender has it again.
func TestAccessIsRetriedAfterConcurrentSpill(t *testing.T) {
	r := createTruncatable(t, 1<<20, false)
	truncateFiles(t, r, 0)
	calls := 0
	r.mu.Lock()
	defer r.mu.Unlock()
	err := r.accessOrSpill(func() {
		calls++
		if calls == 1 {
			r.mu.Unlock()
			defer r.mu.Lock()
			mustAppend(t, r, body(record.Info, 0, "m"))
			panic(filePanic{errTruncated})
		}
	})
	if err != nil || calls != 2 {
		t.Errorf("got %v after %d calls, want nil after 2", err, calls)
	}
}

// Each record is sent unaltered and in order, or counted as lost. Only one that was held at a truncation may be lost.
func TestRandomTruncationsLoseOnlyHeldRecords(t *testing.T) {
	long.Costly(t)
	type heldLine struct {
		text      []byte
		truncated bool
	}
	for seed := range uint64(40) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 7))
			r := createTruncatable(t, minCapacity<<random.IntN(3), seed%2 > 0)
			var held []heldLine
			var lost uint64
			skip := func(n int) {
				if slices.ContainsFunc(held[:n], func(h heldLine) bool { return !h.truncated }) {
					t.Fatal("a record is missing that no truncation has touched")
				}
				held = held[n:]
				lost += uint64(n)
			}
			deliver := func(batches int) {
				for got := range bytes.Lines(releaseBatches(t, r, batches)) {
					at := slices.IndexFunc(held, func(h heldLine) bool { return bytes.Equal(h.text, got) })
					if at < 0 {
						t.Fatalf("sent %.80q, which is not held", got)
					}
					skip(at)
					held = held[1:]
				}
			}
			for range 100 {
				switch random.IntN(8) {
				case 0:
					truncateFiles(t, r, 0)
					for i := range held {
						held[i].truncated = true
					}
				case 1:
					mustMaintain(t, r)
				case 2, 3:
					deliver(random.IntN(10))
				default:
					for range random.IntN(20) {
						b := body(record.Info, random.IntN(2000), "m")
						if seq, err := r.Append(b, 100); !errors.Is(err, ErrFull) {
							testutil.Must(t, err)
							held = append(held, heldLine{text: line(b, seq)})
						}
					}
				}
			}
			for range len(held) + 1 {
				deliver(1)
			}
			skip(len(held))
			mustMaintain(t, r)
			if s := r.Stats(); s.Lost != lost || s.Pending > 0 || !r.Durable() {
				t.Errorf("counts %d lost and %d held records, want %d and 0; spilled: %v", s.Lost, s.Pending, lost, r.SpillErr())
			}
		})
	}
}
