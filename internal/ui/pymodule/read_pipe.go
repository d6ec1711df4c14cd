package pymodule

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/base/diagnostics"
	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/query/readahead"
)

// flushDelay is how long a line waits for others to share its write.
const flushDelay = 10 * time.Millisecond

// A lineWriter batches the lines for logbraid.read. It is safe for concurrent use.
type lineWriter struct {
	mu        sync.Mutex
	out       *bufio.Writer // keeps its first error, which every later call returns
	scheduled bool          // a flush is due
}

func (w *lineWriter) writeLine(line []byte) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.scheduled {
		w.scheduled = true
		time.AfterFunc(flushDelay, func() { _ = w.flush() })
	}
	_, _ = w.out.Write(line)
	return w.out.WriteByte('\n')
}

func (w *lineWriter) writeNote(kind, text string) {
	line, _ := json.Marshal([]string{kind, text})
	_ = w.writeLine(line)
}

func (w *lineWriter) flush() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.scheduled = false
	return w.out.Flush()
}

// A readHandler passes a consumer's warnings to the module as hints, and its notes as notes.
type readHandler struct {
	slog.Handler // of hints
	notes        slog.Handler
}

func newReadHandler(out *lineWriter) readHandler {
	hints := diagnostics.Texts(func(text string) { out.writeNote("hint", text) }, slog.LevelWarn)
	notes := diagnostics.Texts(func(text string) {
		line, _ := json.Marshal("note: " + text)
		_ = out.writeLine(line)
	}, slog.LevelInfo)
	return readHandler{hints.Handler(), notes.Handler()}
}

func (h readHandler) Enabled(ctx context.Context, level slog.Level) bool {
	return h.notes.Enabled(ctx, level)
}

func (h readHandler) WithAttrs([]slog.Attr) slog.Handler { return h }
func (h readHandler) WithGroup(string) slog.Handler      { return h }

func (h readHandler) Handle(ctx context.Context, r slog.Record) error {
	if problem.IsNote(ctx) {
		return h.notes.Handle(ctx, r)
	}
	if r.Level < slog.LevelWarn { // the end of an outage: it is no warning, and a note would bypass the filters that hid its start
		return nil
	}
	if note := diagnostics.NoteOf(ctx); note.Cause != "" { // Python shows a warning under the name of the script
		note.Msg = "logbraid.read: " + cmp.Or(note.Msg, r.Message)
		ctx = note.In(ctx)
	}
	return h.Handler.Handle(ctx, r)
}

// readAcks counts each byte of the input as one acknowledgement, until the input ends. It pauses between reads, so
// that the writer need not wake this process each time.
func readAcks(in io.Reader, window *readahead.Window, pause time.Duration) {
	defer window.End()
	buffer := make([]byte, 64<<10)
	for {
		n, err := in.Read(buffer)
		window.Ack(n)
		if err != nil {
			return
		}
		time.Sleep(pause)
	}
}
