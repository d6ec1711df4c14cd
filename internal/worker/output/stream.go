package output

import (
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/codec/parse"
	"github.com/logbraid/logbraid/pkg/record"
)

// A stream is a pipe, socket or terminal that is being read.
type stream struct {
	ReadEnd
	watched
	pid         int  // the Python process that requested it; 0 if any process may have inherited it
	credentials bool // a socket that identifies the writer of each chunk
	records     bool // the Python module's own pipe, which is neither stdout nor stderr
	unlogged    bool // from publisher.Unlogged: it is only forwarded
	reads       atomic.Uint64

	// Owned by the reading goroutine.
	read    int64 // bytes
	frames  frames
	sources map[int]*source // by pid
}

// maxKernelBuffer is the assumed capacity of a pipe or terminal, for when the system does not report the pending bytes.
const maxKernelBuffer = 64 << 10

// A chunk is the result of one read. Its data is valid until the next read.
type chunk struct {
	from *stream // nil if nothing was read
	pid  int
	data []byte
	err  error // non-nil if the stream has ended
}

// A source is what one process writes to one stream.
type source struct {
	*parse.Stream
	of            *stream
	pid           int
	catchUpOffset int64 // see caughtUp; 0 if not set
	dead          bool  // the process is known to have exited

	reader *Reader
	binary binaryFilter
}

// Feed handles text that the process has printed.
func (src *source) Feed(text []byte) {
	r := src.reader
	if src.of.unlogged {
		src.Show(text, src.of.Stderr)
		return
	}
	if !r.options.Tee {
		src.Stream.Feed(text)
		return
	}
	r.forward(src.of.Stderr, text)
	if src.binary.feed(text, src.Stream.Feed) {
		r.noteBinary(src.of.Stderr)
	}
}

// Call handles the text of a logging call. Empty text only ends the previous record.
func (src *source) Call(text []byte) {
	if len(text) == 0 {
		src.Stream.Feed([]byte{'\n'})
		return
	}
	src.reader.forward(src.of.Stderr, text)
	src.Stream.Call(text)
}

// Record handles a record or control message from the Python module. It also notes that the module is in use, in case the
// process could not reach the socket.
func (src *source) Record(raw []byte) {
	src.reader.module.Store(true)
	if !src.takeMessage(raw) {
		src.Stream.Record(raw)
	}
}

// source returns the source of a chunk, creating it if necessary. Standard output is logged at info. Standard error, which
// is meant to be seen, is logged at warn.
func (r *Reader) source(c chunk) *source {
	if src := c.from.sources[c.pid]; src != nil {
		return src
	}
	o := parse.Options{Logger: "stdout", Level: record.Info, Plain: r.options.Plain, MaxRecord: r.intake.MaxRecord()}
	o.MarksCrashes = c.from.pid != 0
	if c.from.Stderr {
		o.Logger, o.Level = "stderr", record.Warn
	}
	var attrs []slog.Attr
	if c.pid != 0 {
		attrs = append(attrs, slog.Int("pid", c.pid))
	}
	src := &source{of: c.from, pid: c.pid, reader: r}
	src.Stream = r.merger.Stream(c.pid, o, func(l *encode.Line) {
		r.noteCrash(l)
		r.intake.Emit(l, attrs)
	})
	c.from.sources[c.pid] = src
	return src
}

func (r *Reader) feed(c chunk) {
	src := r.source(c)
	c.from.read += int64(len(c.data))
	c.from.reads.Add(1)
	src.catchUpOffset, src.dead = 0, false
	if c.from.pid != 0 {
		c.from.frames.feed(c.data, src)
	} else {
		src.Feed(c.data)
	}
	if due, waits := src.Due(); waits {
		r.waiting[src] = true
		r.checkBy(due)
	}
	if c.from.credentials {
		r.waiting[src] = true
		r.checkBy(time.Now().Add(reapEvery))
	}
}

// caughtUp reports whether the stream has been read up to catchUpOffset. The first call after the source's last chunk sets
// that to the end of the pending bytes. Only once it is reached does silence mean that the process is idle, rather than that
// the reader is slow.
func (src *source) caughtUp() bool {
	if src.catchUpOffset == 0 {
		src.catchUpOffset = src.of.read + int64(src.of.pending())
	}
	return src.of.read >= src.catchUpOffset
}

const (
	checkEvery = 5 * time.Millisecond   // the minimum interval between checks
	reapEvery  = 250 * time.Millisecond // a shared socket stays open when one of its writers exits
)

func (r *Reader) checkBy(t time.Time) {
	if r.nextCheck.IsZero() || t.Before(r.nextCheck) {
		r.nextCheck = t
	}
}

// check publishes the incomplete records that have waited long enough, and ends the sources of processes that have exited.
func (r *Reader) check(now time.Time) {
	r.nextCheck = time.Time{}
	for src := range r.waiting {
		if src.of.credentials && !src.dead && processGone(src.pid) {
			src.dead, src.catchUpOffset = true, 0
		}
		if src.dead && src.caughtUp() {
			r.endSource(src)
			continue
		}
		if due, waits := src.Due(); waits && !due.After(now) && src.caughtUp() {
			src.Expire()
			src.catchUpOffset = 0
		}
		due, waits := src.Due()
		if waits {
			r.checkBy(now.Add(max(due.Sub(now), checkEvery)))
		}
		if src.of.credentials {
			r.checkBy(now.Add(reapEvery))
		} else if !waits {
			delete(r.waiting, src)
		}
	}
}

func (r *Reader) endSource(src *source) {
	src.of.frames.end(src)
	src.End()
	delete(r.waiting, src)
	delete(src.of.sources, src.pid)
}
