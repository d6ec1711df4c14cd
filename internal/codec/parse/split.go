package parse

import (
	"bytes"
	"slices"
	"unicode"
	"unicode/utf8"

	"github.com/logbraid/logbraid/internal/base/guard"
	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// A Splitter splits a byte stream into lines, regardless of read boundaries. A line that is too long for a record is emitted
// in parts, so that an endless one neither exhausts memory nor is lost.
type Splitter struct {
	MaxRecord int // bytes of a record
	// MaxObject is the limit in bytes for a line that begins like a JSON object, if it is greater than MaxRecord.
	MaxObject int
	// CollapseRedraws treats a carriage return within a line as a redraw, as a terminal does. Only the last state of a progress bar
	// is emitted; no other text is omitted. Escape sequences are removed, see terminal.go.
	CollapseRedraws bool

	buf  []byte // the line so far
	part int    // how many parts of it have been emitted
}

// Feed splits p. It calls emit with each line, without its line end, and the part number, which is 0 for a whole line. The
// bytes are valid only during the call.
func (s *Splitter) Feed(p []byte, emit func(line []byte, part int)) {
	for {
		i := bytes.IndexByte(p, '\n')
		if i < 0 {
			s.buffer(p, emit)
			return
		}
		if s.AtLineStart() && i <= s.limit(p) {
			s.emitLine(p[:i], emit)
		} else {
			s.buffer(p[:i], emit)
			s.emitLine(s.buf, emit)
			s.buf = s.buf[:0]
		}
		p = p[i+1:]
	}
}

// Flush emits the last line if it has no newline.
func (s *Splitter) Flush(emit func(line []byte, part int)) {
	if !s.AtLineStart() {
		s.emitLine(s.buf, emit)
		s.buf = s.buf[:0]
	}
}

// AtLineStart reports whether the Splitter is between lines.
func (s *Splitter) AtLineStart() bool { return len(s.buf) == 0 && s.part == 0 }

// limit returns the maximum length of the line that begins with line. Half a record leaves room for JSON escapes. A line
// that is already JSON gets the full size, because it cannot be split.
func (s *Splitter) limit(line []byte) int {
	if s.part == 0 && len(line) > 0 && line[0] == '{' {
		return max(s.MaxRecord, s.MaxObject)
	}
	return s.MaxRecord / 2
}

// buffer appends p, which contains no newline, to the line so far.
func (s *Splitter) buffer(p []byte, emit func(line []byte, part int)) {
	for len(p) > 0 {
		n := min(len(p), s.MaxRecord)
		s.buf = append(s.buf, p[:n]...)
		p = p[n:]
		if s.CollapseRedraws && len(s.buf) > s.limit(s.buf) {
			// Keep the result only if it is much shorter. Otherwise this work would be repeated for each byte.
			if short := collapseRedraws(slices.Clone(s.buf)); len(s.buf)-len(short) > s.MaxRecord/16 {
				endsInCR := s.buf[len(s.buf)-1] == '\r'
				s.buf = append(s.buf[:0], short...)
				if endsInCR {
					s.buf = append(s.buf, '\r')
				}
			}
		}
		for len(s.buf) > s.limit(s.buf) {
			s.part++
			cut := runeStart(s.buf, s.MaxRecord/2)
			emit(s.buf[:cut], s.part)
			s.buf = append(s.buf[:0], s.buf[cut:]...)
		}
	}
}

// emitLine emits a complete line, or the last part of one.
func (s *Splitter) emitLine(line []byte, emit func(line []byte, part int)) {
	line = bytes.TrimRight(line, "\r")
	if s.CollapseRedraws && (bytes.IndexByte(line, '\r') >= 0 || bytes.IndexByte(line, 0x1b) >= 0) {
		line = collapseRedraws(line)
	}
	part := 0
	if s.part > 0 {
		part, s.part = s.part+1, 0
		if erased, after := cutErased(line); after != nil && s.CollapseRedraws { // a part is not parsed
			emit(erased, part)
			line, part = after, 0
		}
	}
	emit(line, part)
}

// collapseRedraws removes all but the last state of each progress bar from a line, which it may overwrite. The remaining states are
// separated by a carriage return, or by an erasure.
func collapseRedraws(raw []byte) []byte {
	line, firstCommand := simplifyCommands(raw)
	if firstCommand < 0 {
		return keepLastStates(line)
	}
	head := bytes.ReplaceAll(line[:firstCommand], []byte(eraseRest), nil) // a copy, since line is overwritten
	return unindentLogLine(keepLastStates(line), bytes.TrimRight(head, "\r"))
}

// keepLastStates is collapseRedraws for a line whose commands are simplified.
func keepLastStates(line []byte) []byte {
	kept := line[:0]
	last := 0         // where the last state that was kept begins
	separator := "\r" // before the next one
	for state := range bytes.SplitSeq(line, []byte("\r")) {
		if bytes.Contains(state, []byte(eraseRest)) {
			state, separator = bytes.ReplaceAll(state, []byte(eraseRest), nil), erasure
		}
		if isBlank(state) {
			if len(state) > 0 {
				separator = erasure
			}
			continue
		}
		if len(kept) > 0 {
			replaces := false // after a panic, both states are kept
			_ = guard.Run(func() { replaces = isRedrawOf(state, kept[last:]) })
			if replaces {
				kept = kept[:last]
			} else {
				kept = append(kept, separator...)
				last = len(kept)
			}
		}
		kept, separator = append(kept, state...), "\r"
	}
	return kept
}

// isRedrawOf reports whether state is the next state of the progress bar prev. Either they differ only in a spinner, or prev
// shows a fraction ("12 %", "3/7") and all its words are still present in state. The old numbers may be dropped.
func isRedrawOf(state, prev []byte) bool {
	if bytes.Contains(prev, []byte(cursorUp)) && progressBarEnd(prev) >= 0 {
		return false // state is on another row
	}
	if label, ok := progressBarLabel(prev); ok {
		if next, ok := progressBarLabel(state); ok && bytes.Equal(lettersOf(label), lettersOf(next)) {
			return true
		}
	}
	hasFraction := bytes.ContainsAny(prev, "%/")
	return bytes.Equal(trimSpinner(state), trimSpinner(prev)) || hasFraction && bytes.HasPrefix(lettersOf(state), lettersOf(prev))
}

// trimSpinner returns b without its leading symbols, as in "/ building", unless they precede a number.
func trimSpinner(b []byte) []byte {
	text := bytes.TrimLeftFunc(b, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	if len(text) > 0 && jsonline.IsDigit(text[0]) {
		return b
	}
	return text
}

// lettersOf returns the letters of b, except units as in "12MB/s".
func lettersOf(b []byte) (letters []byte) {
	for word := range bytes.FieldsSeq(b) {
		if jsonline.IsDigit(word[0]) {
			continue
		}
		for _, c := range word {
			if isLetter(c) || c >= 0x80 {
				letters = append(letters, c)
			}
		}
	}
	return letters
}

// runeStart returns n, or a little less where n is in the middle of a character.
func runeStart(b []byte, n int) int {
	for i := n; i > 0 && i > n-utf8.UTFMax; i-- {
		if utf8.RuneStart(b[i]) {
			return i
		}
	}
	return n
}
