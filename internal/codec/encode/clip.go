package encode

import (
	"encoding/base64"
	"unicode/utf8"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// WillTruncateTo promises that Finish will get no greater max. The line then holds only the start of a huge message, string or
// []byte. The finished body is the same.
func (l *Line) WillTruncateTo(max int) { l.keep = max + minBodyLen }

// AddClipped adds n bytes that the record's sender has cut off to the original_length of a truncated line.
func (l *Line) AddClipped(n int) { l.clippedLen += n }

// clipString returns the part of s that truncation could keep, and counts how long the rest would be as JSON.
func (l *Line) clipString(s string) string {
	if l.keep == 0 || len(s) <= l.keep {
		return s
	}
	return l.countRest(s)
}

func (l *Line) countRest(s string) (kept string) {
	kept, rest := cutBetweenCharacters(s, l.keep)
	for rest != "" {
		var piece string
		piece, rest = cutBetweenCharacters(rest, l.keep)
		l.truncateBuf = jsonline.AppendString(l.truncateBuf[:0], piece)
		l.clippedLen += len(l.truncateBuf) - len(`""`)
	}
	return kept
}

// cutBetweenCharacters cuts s after n bytes, or up to three bytes later.
func cutBetweenCharacters(s string, n int) (before, after string) {
	n = min(n, len(s))
	for end := min(n+utf8.UTFMax-1, len(s)); n < end && !utf8.RuneStart(s[n]); {
		n++
	}
	return s[:n], s[n:]
}

// clipBytes is clipString for a value that may be a []byte.
func (l *Line) clipBytes(v any) any {
	raw, _ := v.([]byte)
	if l.keep == 0 || len(raw) <= l.keep {
		return v
	}
	l.clippedLen += base64.StdEncoding.EncodedLen(len(raw)) - base64.StdEncoding.EncodedLen(l.keep)
	return raw[:l.keep]
}
