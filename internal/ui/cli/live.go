package cli

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/base/platform"
)

// Live keeps some lines at the end of a terminal up to date, below what is written to it. Elsewhere it only passes on
// what is written.
type Live struct {
	out      io.Writer
	fd       uintptr
	terminal bool

	mu    sync.Mutex
	lines []string
	drawn int // lines that stand above the cursor
}

// NewLive returns a Live on out.
func NewLive(out io.Writer) *Live {
	l := &Live{out: out, fd: ^uintptr(0)}
	if f, ok := out.(interface{ Fd() uintptr }); ok {
		l.fd = f.Fd()
		l.terminal = platform.EnableEscapes(l.fd)
	}
	return l
}

// Terminal reports whether anything of Show can be seen.
func (l *Live) Terminal() bool { return l.terminal }

// Fd is the terminal's, for those who ask whether it is one.
func (l *Live) Fd() uintptr { return l.fd }

// Write puts whole lines above those that are kept up to date.
func (l *Live) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.draw(nil)
	defer l.draw(l.lines)
	return l.out.Write(p)
}

// Show puts these lines in place of those that are there.
func (l *Live) Show(lines ...string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines = lines
	l.draw(lines)
}

func (l *Live) draw(lines []string) {
	if !l.terminal || l.drawn+len(lines) == 0 {
		return
	}
	var b strings.Builder // one write, so that no half-drawn state is seen
	if l.drawn > 0 {
		fmt.Fprintf(&b, "\x1b[%dA", l.drawn)
	}
	b.WriteString("\x1b[?7l") // a line that is too long is cut, not broken
	for _, line := range lines {
		b.WriteString(line + "\x1b[K\n")
	}
	b.WriteString("\x1b[?7h\x1b[J")
	l.drawn = len(lines)
	_, _ = io.WriteString(l.out, b.String())
}

// Watch shows what somebody is waiting for, when it takes longer than two seconds. text is called each second until stop is.
func (l *Live) Watch(text func() string) (stop func()) {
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
				l.Show(strings.Split(text(), "\n")...)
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
