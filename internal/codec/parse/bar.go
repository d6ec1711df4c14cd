package parse

import "bytes"

// barEnd returns the offset at which the progress bar in line ends, or -1. A bar has a rate in its final brackets: "
// 40%|####      | 8/20 [00:02<00:03, 4.1it/s, loss=0.3]", "8it [00:02, 1.5s/it]".
func barEnd(line []byte) int {
	for at := 0; ; {
		i := bytes.IndexByte(line[at:], '[')
		if i < 0 {
			return -1
		}
		at += i + 1
		inside := line[at:min(len(line), at+headBytes)]
		if n := digits(inside); at == 1 || n == 0 || !hasPrefix(inside[n:], ":") {
			continue
		}
		inside, _, closed := bytes.Cut(inside, []byte("]"))
		if closed && (bytes.Contains(inside, []byte("/s")) || bytes.Contains(inside, []byte("s/"))) {
			return at + len(inside) + 1
		}
	}
}

// cutBar separates a progress bar, which has no trailing newline, from a log line that was printed after it or over it. For
// any other line, after is nil.
func cutBar(line []byte) (bar, after []byte) {
	state := 0
	if bytes.IndexByte(line, '\r') >= 0 { // many times faster than LastIndexByte
		state = bytes.LastIndexByte(line, '\r') + 1
	}
	end := state
	if n := barEnd(line[state:]); n >= 0 {
		end += n
	} else if state == 0 || !bytes.ContainsAny(line[:state], "%/") {
		return nil, nil
	}
	after = trimSpace(line[end:])
	if hasPrefix(after, `{"`) || string(after) == pythonTrace || readHead(after).level != 0 {
		return bytes.TrimRight(line[:end], "\r"), after
	}
	return nil, nil
}

// barLabel returns the text before a progress bar's share or count. It reports false unless the whole line is a bar.
func barLabel(line []byte) ([]byte, bool) {
	line = bytes.TrimRight(line, " ")
	if barEnd(line) != len(line) {
		return nil, false
	}
	label, _, _ := bytes.Cut(line[:bytes.LastIndexByte(line, '[')], []byte("%|"))
	return label, true
}

// isProgress reports whether a line consists only of progress bar states.
func isProgress(line []byte) bool {
	for state := range bytes.SplitSeq(line, []byte("\r")) {
		if _, ok := barLabel(bytes.TrimSuffix(state, []byte(cursorUp))); !ok { // a nested bar moves the cursor up again
			return false
		}
	}
	return true
}
