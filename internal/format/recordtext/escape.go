package recordtext

import (
	"fmt"
	"strconv"
	"unicode"
	"unicode/utf8"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// appendMaybeQuoted appends a name or a value: as it is if that leaves no doubt where it ends, in
// quotes otherwise.
func appendMaybeQuoted(dst, s []byte) []byte {
	if isBareWord(s) {
		return append(dst, s...)
	}
	dst = append(dst, '"')
	dst = appendEscaped(dst, s, true)
	return append(dst, '"')
}

func isBareWord(s []byte) bool {
	for i := 0; i < len(s); {
		switch c := s[i]; {
		case c <= ' ', c == 0x7f, c == '"', c == '\\', c == '=', c == '[', c == ']':
			return false
		case c < utf8.RuneSelf:
			i++
		default:
			r, n := utf8.DecodeRune(s[i:])
			if r == utf8.RuneError || !strconv.IsPrint(r) || isCombining(r) {
				return false
			}
			i += n
		}
	}
	return len(s) > 0
}

// maxCombining is how many combining marks one character may carry before they are escaped: with
// more, text climbs over the lines above it.
const maxCombining = 4

// appendEscaped appends s with everything that is not printable escaped; inside quotes, those and
// the backslash too.
func appendEscaped(dst, s []byte, quoted bool) []byte {
	unescapedEnd := jsonline.PrintableEnd
	if quoted {
		unescapedEnd = jsonline.PlainEnd
	}
	combining := 0
	for i := 0; i < len(s); {
		if n := unescapedEnd(s, i); n > i {
			dst = append(dst, s[i:n]...)
			i, combining = n, 0
			continue
		}
		if c := s[i]; c == '"' || c == '\\' {
			dst = append(dst, '\\', c)
			i++
			combining = 0
			continue
		}
		r, n := utf8.DecodeRune(s[i:])
		combining++
		if !isCombining(r) {
			combining = 0
		}
		switch {
		case r == utf8.RuneError && n == 1:
			dst = fmt.Appendf(dst, `\x%02x`, s[i])
		case combining > maxCombining || !isPrintable(r):
			dst = appendRuneEscape(dst, r)
		default:
			dst = append(dst, s[i:i+n]...)
		}
		i += n
	}
	return dst
}

// isPrintable reports whether r is printed unescaped: what is printable by strconv.IsPrint, and the spaces and private
// characters that it leaves out. What remains are controls, format characters (bidi, zero-width, tags), separators of
// lines and paragraphs, and what is not assigned.
func isPrintable(r rune) bool {
	return strconv.IsPrint(r) || unicode.In(r, unicode.Zs, unicode.Co)
}

// isCombining reports whether r combines with the character before it.
func isCombining(r rune) bool {
	return r >= 0x300 && unicode.In(r, unicode.Mn, unicode.Me)
}

func appendRuneEscape(dst []byte, r rune) []byte {
	switch {
	case r == '\n':
		return append(dst, '\\', 'n')
	case r == '\r':
		return append(dst, '\\', 'r')
	case r == '\t':
		return append(dst, '\\', 't')
	case r < 0x80:
		return fmt.Appendf(dst, `\x%02x`, r)
	case r < 0x10000:
		return fmt.Appendf(dst, `\u%04x`, r)
	}
	return fmt.Appendf(dst, `\U%08x`, r)
}
