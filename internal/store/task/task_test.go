package task

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
	"sync"
	"testing"
)

// create returns a Writer with a file. It avoids t.TempDir, because Windows cannot remove a mapped file.
func create(t *testing.T) (*Writer, string) {
	dir, err := os.MkdirTemp("", "tasks")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	path := filepath.Join(dir, "1"+Suffix)
	w, err := Create(path)
	if err != nil {
		t.Fatal(err)
	}
	return w, path
}

func TestSlotOfAnOldModuleHasNoStart(t *testing.T) {
	file := make([]byte, fileSize)
	copy(file, `+1 0 {"a":123456789}`+"\n")
	copy(file, `+2 0 {"a":1}`+"\n")
	if open := parse(file).Open; len(open) != 1 || string(open[0].Fields) != `{"a":1}` || !open[0].Start.IsZero() {
		t.Errorf("%+v", open)
	}
}

func TestLongestSlotLeavesTheCountAlone(t *testing.T) {
	w := InMemory()
	w.lastID = 1 << 62
	for range 100 {
		w.Begin(1<<62, []byte(`{"a":"`+strings.Repeat("x", MaxFields-8)+`"}`))
	}
	if got := w.Table(); len(got.Open) != 64 || got.More != 36 || got.Open[63].Start.IsZero() {
		t.Errorf("%d open and %d more", len(got.Open), got.More)
	}
}

func TestLiveFileIsNeverTorn(t *testing.T) {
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

func TestFaultOfTheMappingDoesNotEndTheProgram(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs a mapping that faults when its file is truncated")
	}
	w, path := create(t)
	first := w.Begin(0, []byte(`{"a":1}`))
	if err := os.Truncate(path, 0); err != nil {
		t.Fatal(err)
	}
	w.End(first, true)
	w.Begin(0, []byte(`{"a":2}`))
	if open := w.Table().Open; len(open) != 1 || string(open[0].Fields) != `{"a":2}` {
		t.Errorf("%+v", open)
	}
}

func TestInStack(t *testing.T) {
	var inside string
	_ = Call(Ref{4711, 1}, t.Context(), func(ctx context.Context) error {
		return Call(Ref{4711, 1 << 40}, ctx, func(context.Context) error { inside = string(debug.Stack()); return nil })
	})
	if got := InStack(inside); got != (Ref{4711, 1 << 40}) {
		t.Errorf("%v in %s", got, inside)
	}
	if got := InStack(string(debug.Stack()) + "\n" + inside); got != (Ref{}) {
		t.Errorf("%v is another goroutine's task", got)
	}
}
