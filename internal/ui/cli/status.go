package cli

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/base/guard"
	"github.com/logbraid/logbraid/internal/base/platform"
	"github.com/logbraid/logbraid/internal/base/turns"
)

// StatusWriter keeps status lines up to date at the bottom of a terminal, below the ordinary output. If the output is not a
// terminal, it only passes writes through.
type StatusWriter struct {
	out      io.Writer
	turns    *turns.Console
	fd       uintptr
	terminal bool

	mu         sync.Mutex
	lines      []string
	drawnLines int // status lines currently drawn above the cursor
}

// NewStatusWriter returns a StatusWriter on out.
func NewStatusWriter(out io.Writer) *StatusWriter {
	l := &StatusWriter{out: out, turns: turns.Of(out), fd: ^uintptr(0)}
	if f, ok := out.(interface{ Fd() uintptr }); ok {
		l.fd = f.Fd()
		l.terminal = platform.EnableEscapes(l.fd)
	}
	return l
}

// IsTerminal reports whether the output is a terminal. If not, Show has no visible effect.
func (w *StatusWriter) IsTerminal() bool { return w.terminal }

// Fd returns the output's file descriptor, so that callers can detect a terminal.
func (w *StatusWriter) Fd() uintptr { return w.fd }

// Write writes p, which must be whole lines, above the status lines.
func (w *StatusWriter) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.draw(nil)
	defer w.draw(w.lines)
	w.turns.Take()
	defer w.turns.Release()
	return w.out.Write(p)
}

// Show replaces the status lines.
func (w *StatusWriter) Show(lines ...string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.lines = lines
	w.draw(lines)
}

func (w *StatusWriter) draw(lines []string) {
	if !w.terminal || w.drawnLines+len(lines) == 0 {
		return
	}
	var b strings.Builder // one write, so that no half-drawn state is seen
	if w.drawnLines > 0 {
		fmt.Fprintf(&b, "\x1b[%dA", w.drawnLines)
	}
	b.WriteString("\x1b[?7l") // turn off wrapping, so that long lines are truncated
	for _, line := range lines {
		b.WriteString(line + "\x1b[K\n")
	}
	b.WriteString("\x1b[?7h\x1b[J")
	w.drawnLines = len(lines)
	_, _ = io.WriteString(w.out, b.String())
}

// ShowProgress shows the progress of an operation that takes longer than two seconds. It calls text once a second until stop is
// called.
func (w *StatusWriter) ShowProgress(text func() string) (stop func()) {
	if !w.terminal {
		return func() {}
	}
	done, ended := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		defer w.Show()
		tick := time.NewTicker(time.Second)
		defer tick.Stop()
		for n := 0; ; n++ {
			if n > 1 {
				_ = guard.Run(func() { w.Show(strings.Split(text(), "\n")...) }) // a panic costs one update
			}
			select {
			case <-done:
				return
			case <-tick.C:
			}
		}
	}()
	return sync.OnceFunc(func() { close(done); <-ended })
}
