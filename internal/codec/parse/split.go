package parse

import (
	"bytes"
	"slices"
	"unicode"
	"unicode/utf8"
)

// A Splitter cuts a stream of bytes into lines, however the stream was cut into pieces. A line
// that is too long for a record is given out in parts, so that an endless one neither fills the
// memory nor is lost.
type Splitter struct {
	Max int // bytes of a record
	// MaxObject is how many bytes a line may have that begins as a JSON object, if more than Max.
	MaxObject int
	// Terminal: a carriage return within a line means that a terminal would draw over it. Of a progress
	// bar only the last state is given out; nothing else is left out.
	Terminal bool

	buf  []byte // the line so far
	part int    // how many parts of it were given out
}

// Feed cuts p. take gets each line without its end, and the part's number, 0 for a whole line. The
// bytes are take's only during the call.
func (s *Splitter) Feed(p []byte, take func(line []byte, part int)) {
	for {
		i := bytes.IndexByte(p, '\n')
		if i < 0 {
			s.hold(p, take)
			return
		}
		if s.Idle() && i <= s.limit(p) {
			s.end(p[:i], take)
		} else {
			s.hold(p[:i], take)
			s.end(s.buf, take)
			s.buf = s.buf[:0]
		}
		p = p[i+1:]
	}
}

// Rest gives out what has no newline behind it.
func (s *Splitter) Rest(take func(line []byte, part int)) {
	if !s.Idle() {
		s.end(s.buf, take)
		s.buf = s.buf[:0]
	}
}

// Idle reports whether no part of a line is held.
func (s *Splitter) Idle() bool { return len(s.buf) == 0 && s.part == 0 }

// limit returns how long the line may get that begins with line. Half of a record leaves room for
// what JSON has to escape; but a line that is JSON already is one record or none.
func (s *Splitter) limit(line []byte) int {
	if s.part == 0 && len(line) > 0 && line[0] == '{' {
		return max(s.Max, s.MaxObject)
	}
	return s.Max / 2
}

// hold adds p, which holds no newline, to the line so far.
func (s *Splitter) hold(p []byte, take func(line []byte, part int)) {
	for len(p) > 0 {
		n := min(len(p), s.Max)
		s.buf = append(s.buf, p[:n]...)
		p = p[n:]
		if s.Terminal && len(s.buf) > s.limit(s.buf) {
			// Only what shortens the line by much is worth the work, which would else be done for each byte.
			if short := condense(slices.Clone(s.buf)); len(s.buf)-len(short) > s.Max/16 {
				returned := s.buf[len(s.buf)-1] == '\r'
				if s.buf = append(s.buf[:0], short...); returned {
					s.buf = append(s.buf, '\r')
				}
			}
		}
		for len(s.buf) > s.limit(s.buf) {
			s.part++
			cut := runeStart(s.buf, s.Max/2)
			take(s.buf[:cut], s.part)
			s.buf = append(s.buf[:0], s.buf[cut:]...)
		}
	}
}

// end gives out a line that is complete, or the last part of one.
func (s *Splitter) end(line []byte, take func(line []byte, part int)) {
	line = bytes.TrimRight(line, "\r")
	if s.Terminal && bytes.IndexByte(line, '\r') >= 0 {
		line = condense(line)
	}
	part := 0
	if s.part > 0 {
		part, s.part = s.part+1, 0
	}
	take(line, part)
}

// condense leaves out of a line, in place, the states of a progress bar but the last.
func condense(line []byte) []byte {
	kept := line[:0]
	last := 0 // where the last state that was kept begins
	for state := range bytes.SplitSeq(line, []byte("\r")) {
		if blank(state) {
			continue
		}
		if len(kept) > 0 {
			if redraws(state, kept[last:]) {
				kept = kept[:last]
			} else {
				kept = append(kept, '\r')
				last = len(kept)
			}
		}
		kept = append(kept, state...)
	}
	return kept
}

// redraws reports whether now is the next state of the progress bar before: one that shows a share, "12 %"
// or "3/7", or a wheel that turns, and whose words are all still there. Nobody misses the numbers.
func redraws(now, before []byte) bool {
	if bytes.Contains(before, []byte(cursorUp)) && barEnd(before) >= 0 {
		return false // now is on another row
	}
	if label, ok := barLabel(before); ok {
		if next, ok := barLabel(now); ok && bytes.Equal(wordsOf(label), wordsOf(next)) {
			return true
		}
	}
	share := bytes.ContainsAny(before, "%/")
	return bytes.Equal(behindWheel(now), behindWheel(before)) || share && bytes.HasPrefix(wordsOf(now), wordsOf(before))
}

// behindWheel returns b without the sign that it begins with, "/ building", unless that is a number's.
func behindWheel(b []byte) []byte {
	text := bytes.TrimLeftFunc(b, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	if len(text) > 0 && isDigit(text[0]) {
		return b
	}
	return text
}

// wordsOf returns the letters of b, but for units as in "12MB/s".
func wordsOf(b []byte) (words []byte) {
	for word := range bytes.FieldsSeq(b) {
		if isDigit(word[0]) {
			continue
		}
		for _, c := range word {
			if isLetter(c) || c >= 0x80 {
				words = append(words, c)
			}
		}
	}
	return words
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
