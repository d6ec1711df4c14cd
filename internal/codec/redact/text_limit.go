package redact

import (
	"strings"
	"unicode/utf8"
)

// A lengthLimit is how a rule shortens a long text, whatever it says. What it cuts off is no secret, and may fit once
// the pairs are masked. The zero value is no limit.
type lengthLimit struct {
	size           int    // how many bytes are kept
	prefix, marker string // what the rule puts before and after them
}

const filler = "~"

// findLimit returns the limit at which f would cut text under key. It passes f a text of the same shape, in which no
// pattern finds a secret.
func (f Func) findLimit(key, text string) lengthLimit {
	blank := blankOut(text)
	cut := f.applyToString(key, blank)
	start := strings.Index(cut, filler) - strings.Index(blank, filler)
	if start < 0 {
		return lengthLimit{}
	}
	prefix, rest := cut[:start], cut[start:]
	size := 0
	for size < min(len(rest), len(blank)) && rest[size] == blank[size] {
		size++
	}
	marker := rest[size:]
	if size == len(blank) || strings.Contains(marker, filler) {
		return lengthLimit{}
	}
	return lengthLimit{size, prefix, marker}
}

// blankOut keeps a text's length in bytes and in runes, since a limit may count either. It keeps the spaces, so that a
// pattern for long words is not taken for a limit.
func blankOut(text string) string {
	fillerBySize := [...]string{1: filler, 2: "¬", 3: "∼", 4: "𝄩"}
	var blank strings.Builder
	for text != "" {
		r, size := utf8.DecodeRuneInString(text)
		if r == ' ' {
			blank.WriteByte(' ')
		} else {
			blank.WriteString(fillerBySize[size])
		}
		text = text[size:]
	}
	return blank.String()
}

func (l lengthLimit) cuts(text string) bool { return l.size > 0 && len(text) > l.size }

func (l lengthLimit) apply(text string) string {
	if !l.cuts(text) {
		return text
	}
	return l.prefix + text[:l.size] + l.marker
}
