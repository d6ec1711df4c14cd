package task

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// create returns a Writer with a file. It avoids t.TempDir, because Windows cannot remove a mapped file.
func create(t *testing.T) (*Writer, string) {
	dir, err := os.MkdirTemp("", "tasks")
	testutil.Must(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	path := filepath.Join(dir, "1"+Suffix)
	w, err := Create(path)
	testutil.Must(t, err)
	return w, path
}

func TestLegacySlotHasNoStartTime(t *testing.T) {
	file := make([]byte, fileSize)
	copy(file, `+1 0 {"a":123456789}`+"\n")
	copy(file, `+2 0 {"a":1}`+"\n")
	if open := parse(file).Open; len(open) != 1 || string(open[0].Fields) != `{"a":1}` || !open[0].Start.IsZero() {
		t.Errorf("%+v", open)
	}
}

func TestMaxSizeTaskDoesNotOverwriteOverflowCount(t *testing.T) {
	w := NewInMemory()
	w.lastID = 1 << 62
	for range 100 {
		w.Begin(1<<62, []byte(`{"a":"`+strings.Repeat("x", MaxFieldsSize-8)+`"}`))
	}
	if got := w.Table(); len(got.Open) != 64 || got.OverflowCount != 36 || got.Open[63].Start.IsZero() {
		t.Errorf("%d open and %d more", len(got.Open), got.OverflowCount)
	}
}

// In each round four goroutines begin and end tasks at random, until each has its quota of a random total.
func TestFullTableListsOldestOpenTasks(t *testing.T) {
	type openTask struct {
		entry         *Entry
		fields        string
		before, after time.Time
	}
	w, path := create(t)
	seed := uint64(time.Now().UnixNano())
	random, model, own := rand.New(rand.NewPCG(seed, 0)), map[uint64]openTask{}, [4][]openTask{}
	for round := range 60 {
		quota := random.IntN([]int{251, 17, 24}[round%3])
		var all sync.WaitGroup
		for g := range own {
			random := rand.New(rand.NewPCG(seed, random.Uint64()))
			all.Go(func() {
				for step := 0; step < 100 || len(own[g]) != quota; step++ {
					if len(own[g]) == 0 || (len(own[g]) < quota) == (random.IntN(4) > 0) {
						b := openTask{fields: fmt.Sprintf(`{"n":%d}`, random.Int64()>>random.IntN(63)), before: time.Now()}
						b.entry, b.after = w.Begin(0, []byte(b.fields)), time.Now()
						own[g] = append(own[g], b)
						continue
					}
					i := random.IntN(len(own[g]))
					w.End(own[g][i].entry, round < 30 || random.IntN(10) > 0)
					own[g] = slices.Delete(own[g], i, i+1)
				}
			})
		}
		all.Wait()
		clear(model)
		for _, b := range slices.Concat(own[:]...) {
			model[b.entry.ID] = b
		}
		got, oldest := Read(path), slices.Sorted(maps.Keys(model))
		named := min(len(model), numSlots-len(got.Unwound))
		if len(got.Open) != named || got.OverflowCount != len(model)-named || len(model) <= numSlots && got.OverflowCount > 0 {
			t.Fatalf("seed %d, round %d: %d named and %d more of %d", seed, round, len(got.Open), got.OverflowCount, len(model))
		}
		for i, task := range got.Open {
			want := model[oldest[i]]
			if string(task.Fields) != want.fields || task.Start.Before(want.before) || task.Start.After(want.after) {
				t.Fatalf("seed %d, round %d: got %+v, want %+v", seed, round, task, want)
			}
		}
	}
}

func TestPanickedTaskIsKeptWhenTableOverflows(t *testing.T) {
	w := NewInMemory()
	first, second := w.Begin(0, []byte("{}")), w.Begin(0, []byte("{}"))
	for range 100 {
		w.Begin(0, []byte("{}"))
	}
	w.End(first, false)
	w.End(second, true)
	if got := w.Table(); len(got.Unwound) != 1 || got.Unwound[0].ID != 1 || got.OverflowCount != 37 {
		t.Errorf("unwound %+v, and %d more", got.Unwound, got.OverflowCount)
	}
}

func TestConcurrentReadSeesNoTornSlot(t *testing.T) {
	w, path := create(t)
	fields := func(id uint64) string { return fmt.Sprintf(`{"a":"%s"}`, strings.Repeat(fmt.Sprint(id%10), 900)) }
	w.Begin(0, []byte(fields(1)))
	var writer sync.WaitGroup
	t.Cleanup(writer.Wait)
	writer.Go(func() {
		for slot := w.Begin(0, []byte(fields(2))); t.Context().Err() == nil; {
			next := []byte(fields(slot.ID + 1))
			w.End(slot, true)
			slot = w.Begin(0, next)
		}
	})
	for range 2000 {
		open := Read(path).Open
		if len(open) == 0 || open[0].ID != 1 {
			t.Fatalf("the lasting task is missing: %+v", open)
		}
		if last := open[len(open)-1]; string(last.Fields) != fields(last.ID) {
			t.Fatalf("task %d has %s", last.ID, last.Fields)
		}
	}
}

func TestWriterSurvivesMappingFault(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs a mapping that faults when its file is truncated")
	}
	w, path := create(t)
	first := w.Begin(0, []byte(`{"a":1}`))
	w.Begin(0, []byte(`{"a":2}`))
	testutil.Must(t, os.Truncate(path, 0))
	w.End(first, true)
	w.Begin(0, []byte(`{"a":3}`))
	if _, err := os.Stat(path); !os.IsNotExist(err) {
		t.Errorf("stat of the stale file: got %v, want it removed", err)
	}
	testutil.Must(t, w.MoveToFile(path))
	if open := Read(path).Open; len(open) != 2 || open[0].ID != 2 || open[1].ID != 3 {
		t.Errorf("got the open tasks %+v, want 2 and 3", open)
	}
}

func TestRefFromStack(t *testing.T) {
	var inside string
	_ = Call(Ref{4711, 1}, t.Context(), func(ctx context.Context) error {
		return Call(Ref{4711, 1 << 40}, ctx, func(context.Context) error { inside = string(debug.Stack()); return nil })
	})
	if got := RefFromStack(inside); got != (Ref{4711, 1 << 40}) {
		t.Errorf("%v in %s", got, inside)
	}
	if got := RefFromStack(string(debug.Stack()) + "\n" + inside); got != (Ref{}) {
		t.Errorf("%v is another goroutine's task", got)
	}
}
