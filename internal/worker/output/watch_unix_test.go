//go:build unix

package output

import (
	"os"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The relay inherits blocking descriptors. Closing one must not wait for the command's next write, which has to fail.
func TestRemovedStreamIsClosedAtOnce(t *testing.T) {
	var fds [2]int
	testutil.Must(t, syscall.Pipe(fds[:]))
	ours, theirs := os.NewFile(uintptr(fds[0]), "ours"), os.NewFile(uintptr(fds[1]), "theirs")
	defer theirs.Close()
	w, err := newWatcher()
	testutil.Must(t, err)
	defer w.close()
	s := &stream{ReadEnd: ReadEnd{File: ours}}
	testutil.Must(t, w.add(s))
	if _, err := theirs.WriteString("first"); err != nil {
		t.Fatal(err)
	}
	nextChunk(w)
	w.remove(s)
	if _, err := theirs.WriteString("second"); err == nil {
		t.Error("the pipe still has a reader")
	}
}
