package parse

import "bytes"

// A textWriter passes decoded text to its FileParser.
type textWriter struct{ *FileParser }

func (w textWriter) Write(text []byte) (int, error) {
	w.feed(text, false)
	return len(text), nil
}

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
	runs    int64 // of NULs within lines
	others  int64 // bytes other than NUL
	inRun   bool
	out     []byte
}

// convert returns b without such NULs, valid until the next call.
func (f *nulFilter) convert(b []byte) []byte {
	if len(b) > 0 && bytes.IndexByte(b, 0) < 0 {
		f.midLine = b[len(b)-1] != '\n'
		f.others += int64(len(b))
		f.inRun = false
		return b
	}
	f.out = f.out[:0]
	for _, c := range b {
		if c != 0 {
			f.others++
		} else if f.midLine && !f.inRun {
			f.runs++
		}
		f.inRun = c == 0
		if c == 0 && !f.midLine {
			f.skipped++
			continue
		}
		f.out, f.midLine = append(f.out, c), c != '\n'
	}
	return f.out
}
