package output

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A racingIntake plays a Python process that logs at the worst moments: it writes another record whenever the Reader has
// read one. It runs in the reading goroutine, so each write lands after a read and before whatever the Reader does next.
type racingIntake struct {
	slowIntake
	pipe    *os.File
	written int
	err     error  // of the first write that failed
	onError func() // called after that write
}

func (in *racingIntake) Emit(l *encode.Line, attrs []slog.Attr) {
	in.slowIntake.Emit(l, attrs)
	in.writeRecord()
}

func (in *racingIntake) writeRecord() {
	if in.err != nil {
		return
	}
	payload := fmt.Sprintf(`{"time":"2026-01-02T03:04:05Z","level":20,"msg":"row %d"}`, in.written)
	header := []byte{frameFirst | frameLast, 0, byte(len(payload))}
	_, in.err = in.pipe.WriteString(frameMagic + string(header) + payload)
	if in.err != nil {
		in.onError()
		return
	}
	in.written++
}

func TestTeeHangUpKeepsEveryRecordThatWasWritten(t *testing.T) {
	ours, theirs, err := os.Pipe()
	testutil.Must(t, err)
	defer theirs.Close()
	in := &racingIntake{pipe: theirs}
	r, err := Start(in, nil, Tee{}, Options{Tee: true})
	testutil.Must(t, err)
	stdout := &stream{ReadEnd: ReadEnd{File: ours, WriteEndID: fileID(theirs)}, pid: os.Getpid()}
	testutil.Must(t, r.add(stdout))
	in.onError = func() {
		if r.byWriteEndID[stdout.WriteEndID] != nil {
			t.Error("after a failed write, a request for a pipe would still get the reply stdout")
		}
	}

	closed := make(chan struct{})
	r.enqueue(func() {
		defer close(closed)
		in.writeRecord()
		r.onTeeHangUp(&r.stdout)
	})
	<-closed
	testutil.Must(t, r.Close())

	if in.written < 2 {
		t.Fatalf("%d writes succeeded, want one before the last read and one after it", in.written)
	}
	if in.records != in.written {
		t.Errorf("published %d records, but %d writes succeeded", in.records, in.written)
	}
	if !errors.Is(in.err, syscall.EPIPE) {
		t.Errorf("the last write returned %v, want EPIPE", in.err)
	}
}

// A small read buffer leaves bytes in the pipe, as a write during the read does.
func TestCutOffRepeatsUntilThePipeIsEmpty(t *testing.T) {
	w := testutil.Value(newWatcher())
	defer w.close()
	ours, theirs, err := os.Pipe()
	testutil.Must(t, err)
	defer theirs.Close()
	s := &stream{ReadEnd: ReadEnd{File: ours}}
	testutil.Must(t, w.add(s))
	defer w.remove(s)
	w.buf = w.buf[:4]
	const text = "more than one read"
	_, err = theirs.WriteString(text)
	testutil.Must(t, err)

	if rest := string(w.cutOff(s)); rest != text {
		t.Errorf("cutOff returned %q, want %q", rest, text)
	}
	if _, err := theirs.WriteString("late"); !errors.Is(err, syscall.EPIPE) {
		t.Errorf("a write after cutOff returned %v, want EPIPE", err)
	}
}
