package record

import (
	"bytes"
	"unicode/utf8"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// appendFast is AppendText without colours for the usual record, which it copies in one pass: it has no error, stack
// or nested value, and its message is a sentence without escapes. It returns false for any other.
func (f *textFormat) appendFast(dst, line []byte) ([]byte, bool) {
	const msgOpen = jsonline.HeadMsg + `"`
	h, ok := jsonline.ScanHead(line)
	worker, tail := scanBareTrailer(line)
	if !ok || tail < h.RestOffset+len(msgOpen) || string(line[h.RestOffset:h.RestOffset+len(msgOpen)]) != msgOpen {
		return nil, false
	}
	i := jsonline.PlainEnd(line, h.RestOffset+len(msgOpen))
	msg := line[h.RestOffset+len(msgOpen) : i]
	if i >= tail || line[i] != '"' || !startsWithProse(msg, h.Logger) {
		return nil, false
	}
	dst = append(f.times.appendTime(dst, h.Time), ' ')
	dst = append(append(dst, levelLabels[h.Level]...), ' ')
	if len(h.Logger) > 0 {
		dst = appendMaybeQuoted(dst, h.Logger)
	}
	dst = append(append(append(dst, '['), worker...), ']', ' ')
	dst = append(dst, msg...)
	for i++; i < tail; {
		end := bareWordEnd(line, i+2)
		key := line[i+2 : end]
		if end+2 >= tail || string(line[i:i+2]) != `,"` || string(line[end:end+2]) != `":` {
			return nil, false
		}
		if len(key) == 0 || jsonline.IsReservedKey(string(key)) || string(key) == "prefix" {
			return nil, false
		}
		dst = append(append(append(dst, ' '), key...), '=')
		start, bad := end+2, ""
		i, bad = jsonline.ScanValue(line, start, 0)
		if bad != "" {
			return nil, false
		}
		switch {
		case line[start] != '"':
			dst = append(dst, line[start:i]...)
		case i > start+2 && bareWordEnd(line, start+1) == i-1:
			dst = append(dst, line[start+1:i-1]...)
		default:
			dst = appendMaybeQuoted(dst, jsonline.Unquote(line[start:i]))
		}
	}
	return append(dst, '\n'), i == tail
}

// scanBareTrailer returns a line's worker and where its tail begins, if the names in it need no quotes; otherwise 0.
func scanBareTrailer(line []byte) (worker []byte, start int) {
	_, end, ok := jsonline.ScanSeq(line)
	rest, seq := bytes.CutSuffix(line[:end], []byte(`","seq":`))
	rest, run := bytes.CutSuffix(rest[:bareSuffixStart(rest)], []byte(`","run":"`))
	worker = rest[bareSuffixStart(rest):]
	rest, hasWorker := bytes.CutSuffix(rest[:len(rest)-len(worker)], []byte(`","worker":"`))
	rest, app := bytes.CutSuffix(rest[:bareSuffixStart(rest)], []byte(`,"app":"`))
	hasIdentity := run && hasWorker && app
	if !ok || !seq || !hasIdentity {
		return nil, 0
	}
	return worker, len(rest)
}

// isBareByte marks the bytes that need neither quotes in text nor an escape in JSON.
var isBareByte = func() (is [256]bool) {
	for c := range utf8.RuneSelf {
		is[c] = isBareWord([]byte{byte(c)})
	}
	return is
}()

func bareWordEnd(b []byte, i int) int {
	for i < len(b) && isBareByte[b[i]] {
		i++
	}
	return i
}

func bareSuffixStart(b []byte) int {
	i := len(b)
	for i > 0 && isBareByte[b[i-1]] {
		i--
	}
	return i
}
