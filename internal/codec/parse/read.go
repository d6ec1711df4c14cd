package parse

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/pkg/record"
)

// Options say what [Read] makes of lines that do not say it themselves.
type Options struct {
	Logger    string
	Level     record.Level     // zero: info
	Plain     bool             // every line is a record with the line as its message, whatever it says
	Keys      *Keys            // of JSON lines; nil: the usual ones
	MaxRecord int              // bytes of a record, beyond which a line becomes several
	MaxObject int              // see Splitter
	TraceWait time.Duration    // how long an unfinished stack trace waits for its next line; zero: 300 ms
	Now       func() time.Time // nil: time.Now
	// MarksCrashes: the program sets the traceback of an uncaught exception apart, and gives each call of Python's logging
	// as a whole; see ownsTraceback.
	MarksCrashes bool

	file *File // nil: the text is being printed now
}

const defaultTraceWait = 300 * time.Millisecond

// Read reads what a program prints until r ends, and gives emit a record for each line, or for several
// lines that belong together. The Line is emit's, to finish and to free. While emit waits, r is not read.
//
// Read returns nil at the end of r, ctx's cause when ctx ends first, or r's error; what was read by
// then has become records. When ctx ends, one Read may still be waiting in r, and what it gets is
// lost: close r.
func Read(ctx context.Context, r io.Reader, o Options, emit func(*encode.Line)) error {
	s := newSink(o, emit)
	defer s.end()

	timer := time.NewTimer(0)
	defer timer.Stop()
	stop := make(chan struct{})
	defer close(stop)
	chunks := readChunks(r, stop)
	for {
		timer.Stop()
		if due, ok := s.due(); ok {
			timer.Reset(due.Sub(s.o.Now()))
		}
		select {
		case c := <-chunks:
			s.feed(c.bytes)
			if c.err != nil {
				return readError(c.err)
			}
		case <-timer.C:
			s.expire()
		case <-ctx.Done():
			select {
			case c := <-chunks:
				s.feed(c.bytes)
			default:
			}
			return context.Cause(ctx)
		}
	}
}

// readError returns nil for the ways in which a pipe ends.
func readError(err error) error {
	if err == io.EOF || errors.Is(err, os.ErrClosed) || errors.Is(err, io.ErrClosedPipe) {
		return nil
	}
	return fmt.Errorf("read lines: %w", err)
}

// A chunk is what one Read gave.
type chunk struct {
	bytes []byte
	err   error
}

// readChunks reads r in a goroutine of its own, because a Read cannot wait for a timer as well. It reads into
// one buffer while the other is looked at: who takes a chunk is done with the one before. The goroutine ends
// with r, or once stop is closed and its Read returns.
func readChunks(r io.Reader, stop <-chan struct{}) <-chan chunk {
	chunks := make(chan chunk)
	go func() {
		now, next := make([]byte, 64<<10), make([]byte, 64<<10)
		for {
			n, err := r.Read(now)
			select {
			case chunks <- chunk{now[:n], err}:
			case <-stop:
				return
			}
			if err != nil {
				return
			}
			now, next = next, now
		}
	}()
	return chunks
}
