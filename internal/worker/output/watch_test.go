package output

import (
	"io"
	"os"
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func watchPipe(t *testing.T) (w *watcher, s *stream, theirs *os.File) {
	t.Helper()
	ours, theirs, err := os.Pipe()
	testutil.Must(t, err)
	t.Cleanup(func() { _ = theirs.Close() })
	if w, err = newWatcher(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(w.close)
	s = &stream{ReadEnd: ReadEnd{File: ours}}
	testutil.Must(t, w.add(s))
	return w, s, theirs
}

// nextChunk skips the empty chunks that a watcher may return at any time.
func nextChunk(w *watcher) chunk {
	for {
		if c := w.next(time.Time{}); len(c.data) > 0 || c.err != nil {
			return c
		}
	}
}

// Flush and Close read until pending is 0, so pending must count a write as soon as the write has returned.
func TestPendingCountsUnreadBytes(t *testing.T) {
	w, s, theirs := watchPipe(t)
	defer w.remove(s)
	const line = "a line\n"
	for round := range 200 {
		if n := s.unreadBytes(); n != 0 {
			t.Fatalf("round %d: %d bytes pending in an empty pipe", round, n)
		}
		for lines := 1; lines <= 2; lines++ {
			if _, err := theirs.WriteString(line); err != nil {
				t.Fatal(err)
			}
			if n := s.unreadBytes(); n != lines*len(line) {
				t.Fatalf("round %d: %d bytes pending, want %d", round, n, lines*len(line))
			}
		}
		if c := nextChunk(w); string(c.data) != line+line {
			t.Fatalf("round %d: read %q, %v", round, c.data, c.err)
		}
	}
}

func TestWatcherDrainsClosedPipe(t *testing.T) {
	w, s, theirs := watchPipe(t)
	defer w.remove(s)
	if _, err := theirs.WriteString("last"); err != nil {
		t.Fatal(err)
	}
	_ = theirs.Close()
	if n := s.unreadBytes(); n != len("last") {
		t.Errorf("%d bytes pending", n)
	}
	if c := nextChunk(w); string(c.data) != "last" || c.err != nil {
		t.Fatalf("read %q, %v", c.data, c.err)
	}
	if c := nextChunk(w); c.err != io.EOF {
		t.Errorf("read %q, %v, want EOF", c.data, c.err)
	}
}
