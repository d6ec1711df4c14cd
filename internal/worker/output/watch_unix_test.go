//go:build unix

package output

import (
	"os"
	"syscall"
	"testing"
)

// The relay inherits blocking descriptors. Closing one must not wait for the command's next write, which has to fail.
func TestRemovedStreamIsClosedAtOnce(t *testing.T) {
	var fds [2]int
	if err := syscall.Pipe(fds[:]); err != nil {
		t.Fatal(err)
	}
	ours, theirs := os.NewFile(uintptr(fds[0]), "ours"), os.NewFile(uintptr(fds[1]), "theirs")
	defer theirs.Close()
	w, err := newWatcher()
	if err != nil {
		t.Fatal(err)
	}
	defer w.close()
	s := &stream{ReadEnd: ReadEnd{File: ours}}
	if err := w.add(s); err != nil {
		t.Fatal(err)
	}
	if _, err := theirs.WriteString("first"); err != nil {
		t.Fatal(err)
	}
	nextChunk(w)
	w.remove(s)
	if _, err := theirs.WriteString("second"); err == nil {
		t.Error("the pipe still has a reader")
	}
}
