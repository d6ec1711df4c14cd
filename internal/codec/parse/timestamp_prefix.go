package parse

import (
	"bytes"
	"cmp"
	"time"

	"github.com/logbraid/logbraid/internal/format/textline"
)

// cutStamp removes the timestamp that kubectl logs --timestamps and docker logs -t put before each line. For any other line it
// returns the zero time and the line.
//
// Many loggers begin with an RFC 3339 time of their own, which belongs to the head. A runtime's has nine decimals. Any other is
// cut only before a complete log line or a stack trace; inTrace is set while such a trace may continue.
func cutStamp(line []byte, inTrace bool) (time.Time, []byte) {
	if !mayBeRFC3339(line) {
		return time.Time{}, line
	}
	stamp, inner, _ := bytes.Cut(line, []byte(" "))
	if len(stamp) <= dateTimeLen || beginsWithLevel(inner) {
		return time.Time{}, line
	}
	byRuntime := countLeadingDigits(stamp[dateTimeLen+1:]) == 9
	if !shouldCutStamp(line, inner, byRuntime || inTrace) {
		return time.Time{}, line
	}
	_, _, hasSource := unwrapTimestamped(line)
	at, ok := textline.ParseTime(stamp)
	if !ok || hasSource {
		return time.Time{}, line
	}
	return at, inner
}

const dateTimeLen = len("2006-01-02T15:04:05")

func mayBeRFC3339(line []byte) bool {
	return len(line) > dateTimeLen && line[10] == 'T' && line[4] == '-'
}

// beginsWithLevel recognizes the usual rest of a head after a logger's own time: "ERROR ", " WARN ", "[info] ".
func beginsWithLevel(text []byte) bool {
	word, _, _ := bytes.Cut(bytes.TrimLeft(text, " "), []byte(" "))
	if hasPrefix(word, "[") {
		return levelByWord(bytes.TrimSuffix(word[1:], []byte("]"))) != 0
	}
	return isUpper(word) && levelByWord(word) != 0
}

// shouldCutStamp reports whether inner, the line after its timestamp, should be parsed without the timestamp. If the timestamp
// is likely a runtime's, it is kept only if the line's level cannot be found without it.
func shouldCutStamp(line, inner []byte, likely bool) bool {
	if isBlank(inner) || isSpace(inner[0]) {
		return likely
	}
	h := readHead(inner)
	switch {
	case isLogLine(inner, &h), string(inner) == tracebackHeader:
		return true
	case !likely:
		return false
	}
	return h.level != 0 || h.hasTime || readHead(line).level == 0
}

// isLogLine reports whether text, whose head is h, is a logger's complete line, and not just a message.
func isLogLine(text []byte, h *head) bool {
	if h.isLogfmt || h.matchedShape {
		return true
	}
	if hasPrefix(text, "{") {
		return hasSuffix(bytes.TrimSpace(text), "}")
	}
	return h.hasTime && h.level != 0
}

// hasTimestampGap reports whether the current line's stamp is more than a second after the open block's, so that one call cannot
// have printed both.
func (j *joiner) hasTimestampGap() bool {
	first := cmp.Or(j.envelope.time, j.head.time)
	return !first.IsZero() && j.lineEnvelope.time.After(first.Add(time.Second))
}

// handleTimestamped takes a line that may begin with a runtime's timestamp. Such lines need no subpipeline: they have one source.
func (p *pipeline) handleTimestamped(line []byte) {
	j := &p.joiner
	outer := j.lineEnvelope
	inTrace := j.envelope.stamped && (j.isTrace || j.expectsTrace)
	at, inner := cutStamp(line, inTrace)
	if !at.IsZero() {
		j.lineEnvelope.time, j.lineEnvelope.stamped = at, true
	}
	p.dispatch(inner)
	j.lineEnvelope = outer
}
