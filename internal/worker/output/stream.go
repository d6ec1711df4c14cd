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
	pid         int  // of the Python process that asked for it; 0: inherited by any
	credentials bool // a socket that names the writer of each chunk
	records     bool // the Python module's own pipe, which is neither stdout nor stderr
	unlogged    bool // of publisher.Unlogged: it is only passed on
	reads       atomic.Uint64

	// Of the reading goroutine.
	read    int64 // bytes
	frames  frames
	sources map[int]*source // by pid
}

// kernelHolds is the most that a pipe or terminal is taken to hold where the system does not tell.
const kernelHolds = 64 << 10

// A chunk is what one read gave. Its data is valid until the next.
type chunk struct {
	from *stream // nil: nothing was read
	pid  int
	data []byte
	err  error // the stream has ended
}

// A source is what one process writes to one stream.
type source struct {
	*parse.Stream
	of   *stream
	pid  int
	mark int64 // see caughtUp; 0: not set
	dead bool  // the process was seen to be gone

	reader *Reader
	binary binaryFilter
}

// Feed takes what the process has printed.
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
	r.passOn(src.of.Stderr, text)
	if src.binary.feed(text, src.Stream.Feed) {
		r.noteBinary(src.of.Stderr)
	}
}

// Call takes the text of a logging call. An empty one only ends the record before it.
func (src *source) Call(text []byte) {
	if len(text) == 0 {
		src.Stream.Feed([]byte{'\n'})
		return
	}
	src.reader.passOn(src.of.Stderr, text)
	src.Stream.Call(text)
}

// Record notes the use of the module by a process that could not reach the socket to say so.
func (src *source) Record(raw []byte) {
	src.reader.module.Store(true)
	if !src.takeMessage(raw) {
		src.Stream.Record(raw)
	}
}

// source returns the source of a chunk. Standard output is logged at info; standard error, which is meant for somebody
// to see, at warn.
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
	src.mark, src.dead = 0, false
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

// caughtUp reports whether the stream is read up to where it was filled at the first call since the source's last
// chunk. Only then was the process silent, and not the reader slow.
func (src *source) caughtUp() bool {
	if src.mark == 0 {
		src.mark = src.of.read + int64(src.of.pending())
	}
	return src.of.read >= src.mark
}

const (
	checkEvery = 5 * time.Millisecond   // at most
	reapEvery  = 250 * time.Millisecond // a shared socket does not end with one of its writers
)

func (r *Reader) checkBy(t time.Time) {
	if r.nextCheck.IsZero() || t.Before(r.nextCheck) {
		r.nextCheck = t
	}
}

// check gives out the records that have waited long enough, and ends the sources of processes that are gone.
func (r *Reader) check(now time.Time) {
	r.nextCheck = time.Time{}
	for src := range r.waiting {
		if src.of.credentials && !src.dead && gone(src.pid) {
			src.dead, src.mark = true, 0
		}
		if src.dead && src.caughtUp() {
			r.endSource(src)
			continue
		}
		if due, waits := src.Due(); waits && !due.After(now) && src.caughtUp() {
			src.Expire()
			src.mark = 0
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
