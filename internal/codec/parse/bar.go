package parse

import "bytes"

// barEnd returns where the progress bar ends that a line shows, or -1. A bar has a rate in its closing brackets:
// " 40%|####      | 8/20 [00:02<00:03, 4.1it/s, loss=0.3]", "8it [00:02, 1.5s/it]".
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

// cutBar separates a progress bar, which ends in no newline, from a log line that was printed behind it or over it.
// behind is nil for any other line.
func cutBar(line []byte) (bar, behind []byte) {
	state := 0
	if bytes.IndexByte(line, '\r') >= 0 { // many times as fast as the search from the end
		state = bytes.LastIndexByte(line, '\r') + 1
	}
	end := state
	if n := barEnd(line[state:]); n >= 0 {
		end += n
	} else if state == 0 || !bytes.ContainsAny(line[:state], "%/") {
		return nil, nil
	}
	behind = trimSpace(line[end:])
	if hasPrefix(behind, `{"`) || string(behind) == pythonTrace || readHead(behind).level != 0 {
		return bytes.TrimRight(line[:end], "\r"), behind
	}
	return nil, nil
}

// barLabel returns what stands before the share or count of a line that is a progress bar and nothing else.
func barLabel(line []byte) ([]byte, bool) {
	line = bytes.TrimRight(line, " ")
	if barEnd(line) != len(line) {
		return nil, false
	}
	label, _, _ := bytes.Cut(line[:bytes.LastIndexByte(line, '[')], []byte("%|"))
	return label, true
}

// isProgress reports whether a line holds nothing but states of progress bars.
func isProgress(line []byte) bool {
	for state := range bytes.SplitSeq(line, []byte("\r")) {
		if _, ok := barLabel(bytes.TrimSuffix(state, []byte(cursorUp))); !ok { // a nested bar moves the cursor up again
			return false
		}
	}
	return true
}
