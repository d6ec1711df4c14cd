package parse

import (
	"bytes"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/textline"
	"github.com/logbraid/logbraid/pkg/record"
)

// readLogfmt parses a line that begins with key=value pairs, with level, time and logger in any order. It reports whether it
// is a log line: one that has a level, or consists only of pairs, at least two.
func readLogfmt(line []byte) (h head, ok bool) {
	pairs := 0
	for {
		p, rest, more := textline.CutPair(line)
		if !more {
			h.isLogfmt = h.level != 0 || pairs > 1 && len(rest) == 0
			h.time, _ = textline.ParseTime(h.rawTime)
			return h, h.isLogfmt
		}
		h.takePair(p)
		line, pairs = rest, pairs+1
	}
}

// takePair fills the logger or an empty part of the head from p, and reports whether it did. It does not parse the time.
func (h *head) takePair(p textline.Pair) bool {
	switch slot := p.StandardKey(); {
	case slot == "level" && h.level == 0:
		h.level, _ = record.ParseLevel(unsafeString(p.Value()))
		return h.level != 0
	case slot == "time" && !h.hasTime && textline.ScanTime(p.Value()) > 0:
		h.hasTime, h.rawTime = true, p.Value()
		return true
	case slot == "logger":
		h.logger = p.Value()
		return true
	}
	return false
}

// logfmtMessage returns the value of a line's message key. It returns nil if using only that value would lose part of the
// line.
func logfmtMessage(line []byte) (msg []byte) {
	for line = withoutLeadingControls(line); len(line) > 0; {
		p, rest, ok := textline.CutPair(line)
		if !ok || p.StandardKey() == "msg" && msg != nil {
			return nil
		}
		if p.StandardKey() == "msg" {
			msg = p.Value()
		}
		line = rest
	}
	return msg
}

// addFields adds the fields of a text line in a known format: logfmt, zap's console format or an access log.
func (h head) addFields(dst *encode.Line, line []byte) {
	switch {
	case h.isLogfmt:
		addPairs(dst, line)
	case h.tabSeparated:
		addZapFields(dst, line)
	case h.request != nil:
		h.request.addFields(dst)
	default:
		if r, ok := readHTTPRequest(line); ok {
			r.addFields(dst)
		}
	}
}

// addPairs adds the pairs of a logfmt line as fields, except those that are its head or its message.
func addPairs(dst *encode.Line, line []byte) {
	var taken head
	dst.OpenLayer()
	for p, rest, ok := textline.CutPair(toValidUTF8(withoutLeadingControls(line))); ok; p, rest, ok = textline.CutPair(rest) {
		key := unsafeString(p.Key)
		if key == "logger" && taken.logger != nil {
			dst.Str(dst.NumberedKey(key), unsafeString(taken.logger))
		}
		switch {
		case taken.takePair(p), p.StandardKey() == "msg":
		case key == "caller":
			caller := unsafeString(p.Value())
			dst.Caller(caller, 0)
			if CallerStaysField(caller) {
				dst.Str(key, caller)
			}
		case isNumberOrBool(p.Raw):
			dst.Raw(key, p.Raw)
		default:
			dst.Str(key, unsafeString(p.Value()))
		}
	}
	dst.CloseLayer()
}

// isNumberOrBool reports whether a value is a number or a boolean as JSON spells them. 007 is text, and so is 12e345, a hash.
func isNumberOrBool(v []byte) bool {
	if len(v) == 0 || !jsonline.IsDigit(v[0]) && v[0] != '-' {
		return string(v) == "true" || string(v) == "false"
	}
	end, bad := jsonline.ScanNumber(v, 0)
	isNumber := bad == "" && end == len(v)
	return isNumber && (!bytes.ContainsAny(v, "eE") || bytes.ContainsAny(v, ".+-"))
}
