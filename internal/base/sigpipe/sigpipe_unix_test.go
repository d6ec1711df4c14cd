//go:build unix

package sigpipe

import (
	"bytes"
	"errors"
	"io"
	"os"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The tests of tests/programs show that a program survives. These show that the writer is a file's in all else.

func TestWriteWaitsForRoomInThePipe(t *testing.T) {
	r, w, err := os.Pipe()
	testutil.Must(t, err)
	defer r.Close()
	want := bytes.Repeat([]byte("0123456789\n"), 100_000)
	go func() {
		defer w.Close()
		if n, err := Suppress(w).Write(want); n != len(want) || err != nil {
			t.Errorf("wrote %d of %d bytes: %v", n, len(want), err)
		}
	}()
	if got := testutil.Value(io.ReadAll(r)); !bytes.Equal(got, want) {
		t.Errorf("read %d bytes that differ from the %d written", len(got), len(want))
	}
}

func TestWriteReturnsErrors(t *testing.T) {
	r, w, err := os.Pipe()
	testutil.Must(t, err)
	testutil.Must(t, r.Close())
	if _, err := Suppress(w).Write([]byte("x")); !errors.Is(err, syscall.EPIPE) {
		t.Errorf("got %v without a reader, want EPIPE", err)
	}
	testutil.Must(t, w.Close())
	if _, err := Suppress(w).Write([]byte("x")); err == nil {
		t.Error("a write to a closed file succeeded")
	}
}
