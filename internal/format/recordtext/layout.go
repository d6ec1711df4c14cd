package recordtext

import (
	"bytes"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// NewAppender returns a function like [Append] that arranges each record by a layout, or as Append does if that is empty.
// The function keeps caches, so it is not safe for concurrent use.
func NewAppender(layout string, o Options) (func(dst, line []byte) []byte, error) {
	f := &textFormat{options: o, times: zoneCache{zone: o.Zone}, trailers: new(jsonline.TrailerScanner)}
	if layout != "" {
		parsed, err := parseLayout(layout)
		if err != nil {
			return nil, err
		}
		f.layout = parsed
	}
	return f.append, nil
}

// missingValue is shown for a placeholder whose value the record lacks.
const missingValue = '-'

// pythonLevelNames are the names of Python's logging, by level. It has none for trace, which has loguru's.
var pythonLevelNames = [...]string{"", "TRACE", "DEBUG", "INFO", "WARNING", "ERROR", "CRITICAL", "CRITICAL"}

// appendLayout appends a record's first line by the layout, without its newline.
func (f *textFormat) appendLayout(dst, line []byte, v *recordView, fields []field) []byte {
	style := f.style()
	lineStart := len(dst)
	for i := range f.layout.parts {
		p := &f.layout.parts[i]
		color := style.colorOf(p.kind, v.level)
		dst = append(dst, p.prefix...)
		if color != "" {
			dst = append(dst, color...)
		}
		valueStart := len(dst)
		switch p.kind {
		case placeTime, placeDate, placeClock, placeMillis:
			dst = f.appendTimePart(dst, p.kind, v.time)
		case placeFields:
			dst = f.appendFields(dst, v, fields)
		case placeField:
			dst = appendUnquoted(dst, jsonline.Search(line, p.key))
		default:
			dst = v.appendPart(dst, p.kind, fields)
		}
		if valueStart == lineStart {
			dst = avoidIndent(dst, lineStart)
		}
		if p.width > 0 {
			for range p.width - utf8.RuneCount(dst[valueStart:]) {
				dst = append(dst, ' ')
			}
		}
		if color != "" {
			dst = append(dst, style.reset...)
		}
	}
	dst = append(dst, f.layout.suffix...)
	if imitatesRecord(dst[lineStart:]) {
		return escapeByteAt(dst, lineStart)
	}
	return dst
}

// colorOf returns the colour that the standard line gives to a placeholder's value, if any.
func (p *palette) colorOf(kind placeholder, level int8) string {
	switch kind {
	case placeTime, placeDate, placeClock, placeMillis:
		return p.faint
	case placeLevel, placeLevelName:
		return p.levels[level]
	}
	return ""
}

func (f *textFormat) appendTimePart(dst []byte, kind placeholder, stored []byte) []byte {
	switch {
	case stored == nil:
		return append(dst, missingValue)
	case kind == placeTime:
		return f.times.appendTime(dst, stored)
	case kind == placeMillis:
		return append(dst, stored[secondLen+len("."):secondLen+len(".000")]...)
	}
	second, _ := f.times.convert(stored)
	clockAt := len(second) - clockLen
	if kind == placeDate {
		return append(dst, second[:clockAt-len("T")]...)
	}
	return append(dst, second[clockAt:]...)
}

// appendPart appends the value of a placeholder that depends on the record alone.
func (v *recordView) appendPart(dst []byte, kind placeholder, fields []field) []byte {
	switch kind {
	case placeLevel:
		return append(dst, strings.TrimSuffix(levelLabels[v.level], " ")...)
	case placeLevelName:
		return append(dst, pythonLevelNames[v.level]...)
	case placeLogger:
		return appendOrMissing(dst, v.logger)
	case placeApp:
		return appendOrMissing(dst, v.app)
	case placeWorker:
		return appendOrMissing(dst, v.worker)
	case placeCaller:
		return appendUnquoted(dst, v.caller)
	case placeError:
		if v.err != nil {
			return appendUnquoted(dst, v.err)
		}
	case placeMsg:
		return v.appendLayoutMessage(dst, fields)
	}
	return dst
}

// appendLayoutMessage leaves out the head of a printed line, but keeps a log call's "ERROR: no disk" whole, as Python does.
// A printed line has its stream as the logger, unless its head names one.
func (v *recordView) appendLayoutMessage(dst []byte, fields []field) []byte {
	if string(v.logger) == "stdout" || string(v.logger) == "stderr" {
		return v.appendMessage(dst, fields)
	}
	if len(v.logger) > 0 && bytes.Contains(v.msg, v.logger) {
		out := v.appendMessage(dst, fields)
		headHadLogger := bytes.Count(out[len(dst):], v.logger) < bytes.Count(v.msg, v.logger)
		if headHadLogger {
			return out
		}
	}
	return appendEscaped(dst, v.msg, false)
}

// appendUnquoted appends a JSON value, which may be nil. The layout's own text delimits it, so it gets no quotes.
func appendUnquoted(dst, value []byte) []byte {
	if value == nil {
		return append(dst, missingValue)
	}
	return appendOrMissing(dst, jsonline.Unquote(value))
}

func appendOrMissing(dst, text []byte) []byte {
	if len(text) == 0 {
		return append(dst, missingValue)
	}
	return appendEscaped(dst, text, false)
}

// avoidIndent keeps the value that begins a line from indenting it. To rotation and to a reader, an indented line belongs
// to the stack of the record above.
func avoidIndent(dst []byte, lineStart int) []byte {
	switch {
	case len(dst) == lineStart:
		return append(dst, missingValue)
	case dst[lineStart] == ' ':
		return escapeByteAt(dst, lineStart)
	}
	return dst
}

// imitatesRecord reports whether a line of text would pass for a stored record. The rebuild of a lost journal would believe its
// seq, and the run's records up to it would be discarded as duplicates. The rebuild cannot rely on the list of text files,
// which may be lost with the journal.
func imitatesRecord(text []byte) bool {
	if text[0] != '{' {
		return false
	}
	if _, ok := jsonline.ScanTrailer(text); ok {
		return true
	}
	canonical, ok := jsonline.AppendCanonical(nil, text)
	return ok && jsonline.IsCanonical(canonical)
}

func escapeByteAt(dst []byte, at int) []byte {
	return slices.Replace(dst, at, at+1, appendRuneEscape(nil, rune(dst[at]))...)
}
