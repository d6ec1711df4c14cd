package cli

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/base/guard"
	"github.com/logbraid/logbraid/internal/base/platform"
)

// StatusWriter keeps status lines up to date at the bottom of a terminal, below the ordinary output. If the output is not a
// terminal, it only passes writes through.
type StatusWriter struct {
	out      io.Writer
	fd       uintptr
	terminal bool

	mu         sync.Mutex
	lines      []string
	drawnLines int // status lines currently drawn above the cursor
}

// NewStatusWriter returns a StatusWriter on out.
func NewStatusWriter(out io.Writer) *StatusWriter {
	l := &StatusWriter{out: out, fd: ^uintptr(0)}
	if f, ok := out.(interface{ Fd() uintptr }); ok {
		l.fd = f.Fd()
		l.terminal = platform.EnableEscapes(l.fd)
	}
	return l
}

// IsTerminal reports whether the output is a terminal. If not, Show has no visible effect.
func (l *StatusWriter) IsTerminal() bool { return l.terminal }

// Fd returns the output's file descriptor, so that callers can detect a terminal.
func (l *StatusWriter) Fd() uintptr { return l.fd }

// Write writes p, which must be whole lines, above the status lines.
func (l *StatusWriter) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.draw(nil)
	defer l.draw(l.lines)
	return l.out.Write(p)
}

// Show replaces the status lines.
func (l *StatusWriter) Show(lines ...string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines = lines
	l.draw(lines)
}

func (l *StatusWriter) draw(lines []string) {
	if !l.terminal || l.drawnLines+len(lines) == 0 {
		return
	}
	var b strings.Builder // one write, so that no half-drawn state is seen
	if l.drawnLines > 0 {
		fmt.Fprintf(&b, "\x1b[%dA", l.drawnLines)
	}
	b.WriteString("\x1b[?7l") // turn off wrapping, so that long lines are truncated
	for _, line := range lines {
		b.WriteString(line + "\x1b[K\n")
	}
	b.WriteString("\x1b[?7h\x1b[J")
	l.drawnLines = len(lines)
	_, _ = io.WriteString(l.out, b.String())
}

// ShowProgress shows the progress of an operation that takes longer than two seconds. It calls text once a second until stop is
// called.
func (l *StatusWriter) ShowProgress(text func() string) (stop func()) {
	if !l.terminal {
		return func() {}
	}
	done, ended := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		defer l.Show()
		tick := time.NewTicker(time.Second)
		defer tick.Stop()
		for n := 0; ; n++ {
			if n > 1 {
				_ = guard.Run(func() { l.Show(strings.Split(text(), "\n")...) }) // a panic costs one update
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
