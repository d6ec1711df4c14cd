package parse

import "bytes"

// ContainsTrace reports whether text, which is known to be one record, has a stack frame after its first line.
func ContainsTrace(text []byte) bool {
	_, rest, _ := bytes.Cut(text, []byte("\n"))
	for line := range bytes.Lines(rest) {
		frame := bytes.TrimSpace(line)
		isIndented := len(frame) > 0 && isSpace(line[0])
		if isIndented && isFrame(frame) || isUnindentedFrame(frame) {
			return true
		}
	}
	return false
}

func isUnindentedFrame(line []byte) bool {
	for _, m := range traceMarkers {
		if m.kind == frameLine && hasPrefix(line, m.prefix) {
			return true
		}
	}
	return isGinFrame(line)
}
