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

// Options configure [Read], and supply the values that lines lack.
type Options struct {
	Logger    string
	Level     record.Level     // zero means info
	Plain     bool             // do not parse: every line is the message of one record
	Keys      *Keys            // key names of JSON lines; nil for the standard ones
	MaxRecord int              // maximum bytes of a record; a longer line is split into several
	MaxObject int              // see Splitter
	TraceWait time.Duration    // how long an unfinished stack trace waits for its next line; zero means 300 ms
	Now       func() time.Time // nil means time.Now
	// DelimitsCrashes is set if the program delimits the traceback of an uncaught exception, and delivers each call of Python's
	// logging whole; see ownsTraceback.
	DelimitsCrashes bool

	fileParser *FileParser // nil for live output
	emitting   *bool       // shared by a pipeline and its subpipelines; see runGuarded
}

const defaultTraceWait = 300 * time.Millisecond

// Read reads a program's output until r ends, and calls emit with a record for each line, or for each group of lines that
// belong together. emit owns the Line, and must finish and free it. A blocked emit applies backpressure to r.
//
// Read returns nil at the end of r, ctx's cause if ctx ends first, or r's error. Everything read by then has been emitted.
// When ctx ends, one call of r.Read may still be blocked, and its data is lost; the caller should close r.
func Read(ctx context.Context, r io.Reader, o Options, emit func(*encode.Line)) error {
	s := newPipeline(o, emit)
	defer s.end()

	timer := time.NewTimer(0)
	defer timer.Stop()
	stop := make(chan struct{})
	defer close(stop)
	chunks := readChunks(r, stop)
	for {
		timer.Stop()
		if due, ok := s.deadline(); ok {
			timer.Reset(due.Sub(s.opts.Now()))
		}
		select {
		case c := <-chunks:
			s.feed(c.bytes)
			if c.err != nil {
				return wrapReadError(c.err)
			}
		case <-timer.C:
			s.handleDeadline()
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

// wrapReadError wraps err, or returns nil if err means that a pipe has ended.
func wrapReadError(err error) error {
	if err == io.EOF || errors.Is(err, os.ErrClosed) || errors.Is(err, io.ErrClosedPipe) {
		return nil
	}
	return fmt.Errorf("read lines: %w", err)
}

// A chunk is the result of one Read.
type chunk struct {
	bytes []byte
	err   error
}

// readChunks reads r in a separate goroutine, because a Read cannot also wait for a timer. It alternates between two
// buffers, so the receiver must be done with a chunk before it receives the next. The goroutine exits when r ends, or once
// stop is closed and its Read returns.
func readChunks(r io.Reader, stop <-chan struct{}) <-chan chunk {
	chunks := make(chan chunk)
	go func() {
		current, next := make([]byte, 64<<10), make([]byte, 64<<10)
		for {
			n, err := r.Read(current)
			select {
			case chunks <- chunk{current[:n], err}:
			case <-stop:
				return
			}
			if err != nil {
				return
			}
			current, next = next, current
		}
	}()
	return chunks
}
