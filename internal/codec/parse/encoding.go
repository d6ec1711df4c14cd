package parse

import (
	"bytes"
	"encoding/binary"
	"unicode/utf16"
	"unicode/utf8"
)

// A transcoder converts UTF-16 to UTF-8 and passes other text through. The first bytes decide: a byte order mark, or two
// Latin-1 characters in UTF-16.
type transcoder struct {
	decided bool
	order   binary.ByteOrder // nil if not UTF-16
	rest    []byte           // the first bytes, or an incomplete character
	out     []byte
}

// convert returns the text that b completes, valid until the next call. If end is set, nothing stays buffered.
func (t *transcoder) convert(b []byte, end bool) []byte {
	if t.decided && t.order == nil {
		return b
	}
	b, t.rest = append(t.rest, b...), nil
	if !t.decided {
		// In UTF-16 a newline is next to a zero byte. A short line without one need not wait for the next.
		endsLine := len(b) > 1 && b[len(b)-1] == '\n'
		shortLine := endsLine && bytes.IndexByte(b, 0) < 0 && b[0] < 0xfe
		if len(b) < 4 && !end && !shortLine {
			t.rest = b
			return nil
		}
		t.decided = true
		t.order, b = sniffUTF16(b)
		if t.order == nil {
			return b
		}
	}
	t.out = t.out[:0]
	for len(b) >= 2 {
		r, size := rune(t.order.Uint16(b)), 2
		if utf16.IsSurrogate(r) {
			if len(b) < 4 {
				break
			}
			r = utf16.DecodeRune(r, rune(t.order.Uint16(b[2:])))
			if r != utf8.RuneError {
				size = 4
			}
		}
		t.out, b = utf8.AppendRune(t.out, r), b[size:]
	}
	if end && len(b) > 0 {
		return utf8.AppendRune(t.out, utf8.RuneError)
	}
	t.rest = bytes.Clone(b)
	return t.out
}

// sniffUTF16 returns the byte order of a text, nil if it is not UTF-16, and the text without its byte order mark.
func sniffUTF16(b []byte) (binary.ByteOrder, []byte) {
	switch {
	case hasPrefix(b, "\xff\xfe"):
		return binary.LittleEndian, b[2:]
	case hasPrefix(b, "\xfe\xff"):
		return binary.BigEndian, b[2:]
	case len(b) < 4:
	case isLatin1Unit(b[1], b[0]) && isLatin1Unit(b[3], b[2]):
		return binary.LittleEndian, b
	case isLatin1Unit(b[0], b[1]) && isLatin1Unit(b[2], b[3]):
		return binary.BigEndian, b
	}
	return nil, b
}

// isLatin1Unit reports whether two bytes are the UTF-16 code unit of a Latin-1 character other than NUL.
func isLatin1Unit(high, low byte) bool { return high == 0 && low != 0 }

// lineEndSampleSize is how many bytes without a newline are enough to conclude that a text's lines do not end in one.
const lineEndSampleSize = 64 << 10

// A lineEndFilter converts carriage returns to newlines in a text that uses them as line ends. In any other text they redraw
// a line, and are kept. The first newline ends the conversion.
type lineEndFilter struct {
	decided     bool
	crEndsLines bool   // carriage returns end lines
	sample      []byte // the text so far, until decided
}

// convert returns the text that b completes. If force is set, it decides from the sample so far, however short.
func (f *lineEndFilter) convert(b []byte, force bool) []byte {
	if !f.decided {
		f.sample = append(f.sample, b...)
		if !force && len(f.sample) < lineEndSampleSize && bytes.IndexByte(b, '\n') < 0 {
			return nil
		}
		b, f.sample = f.sample, nil
		f.decided, f.crEndsLines = true, endsLinesWithCR(b[:min(len(b), lineEndSampleSize)])
	}
	if !f.crEndsLines {
		return b
	}
	newline := bytes.IndexByte(b, '\n')
	f.crEndsLines = newline < 0
	if newline < 0 {
		newline = len(b)
	}
	return append(bytes.ReplaceAll(b[:newline], []byte("\r"), []byte("\n")), b[newline:]...)
}

// hasBufferedCR reports whether the sample contains a carriage return, and so possibly a whole line.
func (f *lineEndFilter) hasBufferedCR() bool { return bytes.IndexByte(f.sample, '\r') >= 0 }

// endsLinesWithCR reports whether the carriage returns in sample end lines, rather than redraw a progress bar. It checks
// for a log line first, because log lines, like a bar's states, may differ only in their numbers.
func endsLinesWithCR(sample []byte) bool {
	first, _, found := bytes.Cut(bytes.TrimLeft(sample, "\r"), []byte("\r"))
	if !found || bytes.IndexByte(sample, '\n') >= 0 || progressBarEnd(first) >= 0 {
		return false
	}
	first = withoutLeadingControls(withoutColours(first))
	h := readFileLineHead(first)
	hasHead := h.level != 0 || h.hasTime || h.isLogfmt
	if _, isRequest := readAccessLogEntry(first); isRequest || hasHead || hasPrefix(first, "{") {
		return true
	}
	fullLines := sample[:bytes.LastIndexByte(sample, '\r')]
	return bytes.IndexByte(collapseRedraws(bytes.Clone(fullLines)), '\r') >= 0
}

// A nulFilter drops the NULs before a line. After logrotate's copytruncate, a writer without O_APPEND continues at its old
// offset, and the hole before that reads as NULs.
type nulFilter struct {
	midLine bool
	skipped int64
	out     []byte
}

// convert returns b without such NULs, valid until the next call.
func (f *nulFilter) convert(b []byte) []byte {
	if len(b) > 0 && bytes.IndexByte(b, 0) < 0 {
		f.midLine = b[len(b)-1] != '\n'
		return b
	}
	f.out = f.out[:0]
	for _, c := range b {
		if c == 0 && !f.midLine {
			f.skipped++
			continue
		}
		f.out, f.midLine = append(f.out, c), c != '\n'
	}
	return f.out
}
