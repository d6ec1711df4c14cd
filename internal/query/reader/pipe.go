package reader

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/codec/parse"
)

// Stdin is the path that stands for standard input.
const Stdin = "-"

const (
	// maxKept is how many bytes of a pipe's records are kept for a second reading, which hints and the context of a record need.
	maxKept = 64 << 20
	// pipeWait is how long a record waits for its next line, at least.
	pipeWait = 200 * time.Millisecond
)

// errReadOnce comes from a second reading of a pipe that had more than maxKept.
var errReadOnce = errors.New("a pipe can be read only once; save this much output to a file first")

// isPipe reports whether a path can be read only once.
func isPipe(path string) bool {
	info, err := os.Stat(path)
	return path == Stdin || err == nil && info.Mode()&(os.ModeNamedPipe|os.ModeSocket) != 0
}

// Piped reports whether a source of the log is a pipe.
func (l *Log) Piped() bool {
	return slices.ContainsFunc(l.sources, func(s Source) bool { return s.pipe != nil })
}

// A pipe is a foreign source that gives its text once: standard input, or a named pipe.
type pipe struct {
	path string

	mu      sync.Mutex // held during a reading
	chunks  chan chunk
	parser  *parse.File
	records [][]byte // all that were parsed, unless dropped is set
	size    int
	dropped bool
	ended   error // io.EOF at its end
}

// A chunk is what one read gave.
type chunk struct {
	text []byte
	err  error
}

// readPipe shows the records that an earlier reading has kept, and then the others as they come. The pipe's end is the end,
// also for a reader that follows.
func (r *foreignReader) readPipe(ctx context.Context, p *pipe) error {
	if !p.mu.TryLock() {
		return errReadOnce
	}
	defer p.mu.Unlock()
	if p.dropped {
		return errReadOnce
	} else if p.parser == nil {
		p.start()
	}
	tick := time.NewTicker(pipeWait)
	defer tick.Stop()
	for shown, quiet, due := 0, false, false; ; {
		for ; shown < len(p.records); shown++ {
			r.take(p.records[shown])
		}
		if p.size > maxKept {
			p.records, p.dropped, shown = nil, true, 0
		}
		if due && r.wait != nil && r.err == nil {
			r.err = r.pause(0)
		}
		if r.err != nil || p.ended == io.EOF {
			return r.err
		} else if p.ended != nil {
			return fmt.Errorf("read the log: %w", p.ended)
		}
		select {
		case c := <-p.chunks:
			p.feed(c)
			quiet, due = false, false
		case <-tick.C:
			if quiet && len(p.chunks) == 0 {
				p.parser.Flush()
			}
			quiet, due = true, quiet || r.Last == 0
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (p *pipe) start() {
	name := filepath.Base(p.path)
	if p.path == Stdin {
		name = "stdin"
	}
	p.parser = newParser(name, p.path, time.Now, func(line []byte) {
		p.records, p.size = append(p.records, bytes.Clone(line)), p.size+len(line)
	})
	p.chunks = make(chan chunk, 1)
	go p.read()
}

func (p *pipe) feed(c chunk) {
	p.parser.Feed(c.text)
	if c.err != nil {
		p.ended = c.err
		p.parser.End()
	}
}

// read has a goroutine of its own, since a read cannot be interrupted. It ends with the pipe or with the program.
func (p *pipe) read() {
	f, buf := os.Stdin, make([]byte, chunkSize)
	var err error
	if p.path != Stdin {
		if f, err = os.Open(p.path); err != nil {
			p.chunks <- chunk{err: err}
			return
		}
		defer f.Close()
	}
	for err == nil {
		var n int
		n, err = f.Read(buf)
		p.chunks <- chunk{bytes.Clone(buf[:n]), err}
	}
}
