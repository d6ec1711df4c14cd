// Package console writes a worker's records to a terminal or stream, when there is no log or they cannot reach it.
package console

import (
	"bytes"
	"io"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/logbraid/logbraid/internal/base/turns"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// Options say how a [Writer] writes.
type Options struct {
	JSON    bool // as in a log file, instead of as text
	Relayed bool // a supervisor makes a record of each line, in a run of its own

	Turns *turns.Console // the file behind the writer, if other processes may write to it
}

// A Writer writes the records of one run. It is safe for concurrent use.
type Writer struct {
	options Options
	trailer []byte
	discard bool // w is io.Discard: nothing is rendered for it
	seq     atomic.Uint64

	mu         sync.Mutex // as in log/slog: w need not be safe for concurrent use
	w          io.Writer
	line, text []byte
}

// New returns a writer for the run id.
func New(w io.Writer, id record.Identity, o Options) *Writer {
	return &Writer{options: o, w: w, discard: w == io.Discard, trailer: wire.AppendTrailer(nil, id)}
}

// WriteNext gives a record the next seq, and writes it with one call. It ignores errors, since the console is where they would
// be reported.
func (c *Writer) WriteNext(body []byte) {
	if c.discard {
		c.seq.Add(1)
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.options.Relayed {
		c.seq.Add(1)
		c.line = append(append(c.line[:0], body...), "}\n"...)
		c.writeLocked(c.line)
		return
	}
	c.line = append(append(c.line[:0], body...), c.trailer...)
	c.line = wire.AppendSeqEnd(c.line, c.seq.Add(1))
	c.printLocked(c.line)
}

// WriteUnnumbered writes a record outside the run's sequence, with seq 0.
func (c *Writer) WriteUnnumbered(body []byte) {
	c.WriteLine(wire.AppendSeqEnd(slices.Concat(body, c.trailer), 0))
}

// WriteLine writes a record that has its identity and seq.
func (c *Writer) WriteLine(line []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.printLocked(line)
}

func (c *Writer) printLocked(line []byte) {
	if c.options.JSON {
		c.writeLocked(line)
		return
	}
	c.text = record.AppendText(c.text[:0], line, record.TextOptions{Stack: true})
	c.writeLocked(c.text)
}

func (c *Writer) writeLocked(text []byte) {
	c.options.Turns.Take()
	defer c.options.Turns.Release()
	_, _ = c.w.Write(text)
}

// Count returns the last seq.
func (c *Writer) Count() uint64 { return c.seq.Load() }

// BodyOf returns a line of this run without its identity and seq.
func (c *Writer) BodyOf(line []byte) []byte { return line[:max(0, bytes.LastIndex(line, c.trailer))] }
