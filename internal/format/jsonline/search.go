package jsonline

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"strings"
)

// Search is a faster [Lookup] for an object that is known to be valid JSON. It searches for the name, and scans the
// fields before it only if they have an escape or may have a nested object.
func Search(object []byte, name string) []byte {
	key := UnsafeBytes(name)
	// A quote before a letter opens a string, since only punctuation or space can follow a closing one.
	beginsWithLetter := name != "" && 'a' <= name[0]|' ' && name[0]|' ' <= 'z'
	if !beginsWithLetter || PlainEnd(key, 0) < len(key) {
		return Lookup(object, name)
	}
	end := quotedEnd(object, key)
	switch {
	case bytes.IndexByte(object[:end], '\\') >= 0:
	case end == len(object):
		if !strings.Contains(name, ".") {
			return nil
		}
	case object[end] == ':' && bytes.IndexByte(object[1:end], '{') < 0:
		if valueEnd, errText := ScanValue(object, end+1, MaxDepth-1); errText == "" {
			return object[end+1 : valueEnd]
		}
	}
	return Lookup(object, name)
}

// quotedEnd returns the offset after the first occurrence of text in quotes, or len(b) if there is none. It looks for
// the first letter together with the closing quote; bytes.Index would stop at each such letter.
func quotedEnd(b, text []byte) int {
	for at, n := 1, len(text); at+n < len(b); at++ {
		at += skipToPair(b[at:], b[at+n:], text[0])
		if b[at-1] == '"' && b[at+n] == '"' && bytes.Equal(b[at:at+n], text) {
			return at + n + 1
		}
	}
	return len(b)
}

// skipToPair returns the first i at which letters has the letter and quotes has a quote, testing eight at once. It
// leaves up to eight bytes at the end untested.
func skipToPair(letters, quotes []byte, letter byte) (i int) {
	letters = letters[:len(quotes)]
	for want := lowBits * uint64(letter); i < len(quotes)-8; i += 8 {
		x := binary.LittleEndian.Uint64(letters[i:i+8]) ^ want
		x |= binary.LittleEndian.Uint64(quotes[i:i+8]) ^ lowBits*'"'
		if zeros := (x - lowBits) &^ x & highBits; zeros != 0 {
			return i + bits.TrailingZeros64(zeros)/8
		}
	}
	return i
}
