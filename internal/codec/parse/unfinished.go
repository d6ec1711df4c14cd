package parse

import (
	"bytes"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
)

// A line without its newline, such as a prompt or a progress bar, is shown after a while as a preview, with
// "unfinished":true. It stays in the splitter, so that a pause never tears a line. The pause between previews doubles.
const (
	firstPreview = 2 * time.Second
	lastPreview  = time.Minute
	stdioBlock   = 1024 // stdio buffer sizes are multiples of it
)

type unfinished struct {
	since   time.Time     // when the line began, or its last preview; zero if there is no such line
	pause   time.Duration // until the next preview, if longer than the first
	changed bool          // since the last preview
	shown   []byte        // the last preview, unless the line is split into parts
}

// note records a read of n bytes. A read of whole blocks comes from a full stdio buffer, so the program has already finished
// that line and it needs no preview.
func (u *unfinished) note(n int, now time.Time, waiting bool) {
	if n == 0 {
		return
	}
	u.changed = waiting && n%stdioBlock != 0
	if u.changed && u.since.IsZero() {
		u.since = now
	}
}

// due returns the time of the next preview, or zero.
func (u *unfinished) due() time.Time {
	if !u.changed {
		return time.Time{}
	}
	return u.since.Add(max(u.pause, firstPreview))
}

// finish takes the finished line, and reports whether a preview has already shown exactly that text.
func (u *unfinished) finish(line []byte) bool {
	if u.since.IsZero() {
		return false
	}
	shown := u.shown
	*u = unfinished{}
	return len(shown) > 0 && bytes.Equal(shown, line)
}

// previewed starts the pause before the next preview.
func (u *unfinished) previewed(now time.Time) {
	u.since, u.changed, u.pause = now, false, min(2*max(u.pause, firstPreview), lastPreview)
}

func (s *sink) preview() {
	u := &s.unfinished
	u.previewed(s.o.Now())
	line := bytes.Clone(s.splitter.buf)
	if !s.o.Plain {
		line = condense(line)
	}
	parsed := !s.o.Plain && s.splitter.part == 0
	if text := withoutColours(line); parsed && hasSuffix(text, cursorUp) && s.drawsNested(text) {
		// The bar's state is complete, so it is previewed with the nested bars.
		s.splitter.buf = append(s.splitter.buf[:0], s.drawNested(text)...)
		line = bytes.Clone(s.splitter.buf)
	}
	if blank(line) || bytes.Equal(line, u.shown) {
		return
	}
	s.joiner.flush()
	l := encode.GetLine()
	d := Defaults{Time: u.since, Level: s.o.Level, Logger: s.o.Logger, Keys: s.o.Keys}
	if text := withoutColours(line); s.o.Plain {
		d.start(l, head{}, line)
	} else if !d.startJSON(l, text) {
		d.startBlock(l, &block{message: text, head: readHead(text)})
	}
	l.Bool("unfinished", true)
	s.emit(l)
	if s.splitter.part == 0 {
		u.shown = line
	}
}
