package recordtext

import (
	"strconv"
	"sync/atomic"
	"unicode"
	"unicode/utf8"
)

// A runeClass says how the text line shows a character.
type runeClass uint32

const (
	unclassified runeClass = iota
	letterRune             // any printable character that needs no quotes
	quotedRune             // a space, a private character or U+FFFD: printed as it is, but a value with one is quoted
	combiningRune
	escapedRune // controls, format characters (bidi, zero-width, tags), separators of lines and paragraphs, and what is not assigned
)

// knownClasses caches the classes of the Basic Multilingual Plane. That saves up to five binary searches for each character.
var knownClasses [1 << 16]atomic.Uint32

func classOf(r rune) runeClass {
	if int(r) < len(knownClasses) {
		if class := runeClass(knownClasses[r].Load()); class != unclassified {
			return class
		}
	}
	return classify(r)
}

func classify(r rune) runeClass {
	class := escapedRune
	switch {
	case unicode.In(r, unicode.Mn, unicode.Me):
		class = combiningRune
	case r == utf8.RuneError, unicode.In(r, unicode.Zs, unicode.Co):
		class = quotedRune
	case strconv.IsPrint(r):
		class = letterRune
	}
	if int(r) < len(knownClasses) {
		knownClasses[r].Store(uint32(class))
	}
	return class
}

// maxCombining is how many combining marks one character may carry before they are escaped: with
// more, text climbs over the lines above it.
const maxCombining = 4

// verbatimEnd returns the offset of the first character at or after i that must be escaped, or len(s). asciiEnd does the same
// for a run of ASCII.
func verbatimEnd(s []byte, i int, asciiEnd func([]byte, int) int) int {
	for {
		i = asciiEnd(s, i)
		start := i
		for marks := 0; i < len(s) && s[i] >= utf8.RuneSelf; {
			r, n := utf8.DecodeRune(s[i:])
			class := classOf(r)
			marks++
			if class != combiningRune {
				marks = 0
			}
			if n == 1 || class == escapedRune || marks > maxCombining {
				return i
			}
			i += n
		}
		if i == start {
			return i
		}
	}
}
