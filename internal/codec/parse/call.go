package parse

import "bytes"

// call takes lines that are known to come from one logging call or exception. Input that cannot be a single text record is
// parsed as ordinary output.
func (s *sink) call(raw []byte) {
	text := bytes.ReplaceAll(withoutColours(raw), []byte("\r\n"), []byte("\n"))
	text = bytes.Trim(text, "\n")
	first, _, _ := bytes.Cut(text, []byte("\n"))
	isText := false
	s.guarded(func() { isText = beginsTextRecord(first) })
	if s.o.Plain || len(text) > s.joiner.max || !isText {
		s.joiner.flush()
		s.feed(raw)
		return
	}
	s.now = s.o.Now()
	s.flushOtherLanes(s)
	j := &s.joiner
	j.flush()
	j.try(text, func() {
		j.begin(first, s.now)
		end := endOfMessage(text, len(first))
		j.message, j.rest = append(j.message, text[len(first):end]...), append(j.rest, text[end:]...)
		j.confirmed, j.trace = len(j.rest), bytes.Contains(text, []byte(pythonTrace))
		j.close()
	})
}

// beginsTextRecord reports whether a line is ordinary text: not in an envelope, not blank and not JSON.
func beginsTextRecord(line []byte) bool {
	_, _, wrapped := openEnvelope(line)
	return !wrapped && !blank(line) && !hasPrefix(bytes.TrimSpace(withoutLeadingControls(line)), "{")
}

// endOfMessage returns the offset at which the stack begins in a call's text, whose first line ends at end. As in ordinary
// output, indented lines after the first are a stack.
func endOfMessage(text []byte, end int) int {
	if end == len(text) || isSpace(text[end+1]) || beginsStack(text[:end]) {
		return end
	}
	for line := range bytes.SplitSeq(text[end+1:], []byte("\n")) {
		if beginsStack(line) {
			break
		}
		end += 1 + len(line)
	}
	return end
}

func beginsStack(line []byte) bool {
	return hasSuffix(line, pythonTrace) || hasSuffix(line, "RemoteTraceback: ") || string(line) == pythonStack
}
