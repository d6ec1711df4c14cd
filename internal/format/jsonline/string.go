package jsonline

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"unicode/utf8"
	"unsafe"
)

// AppendString appends s as a JSON string. Invalid UTF-8 becomes U+FFFD. Besides the escapes that JSON requires, it escapes
// characters that a terminal or an editor would interpret: DEL, the C1 controls, the line separators U+2028 and U+2029, the
// bidi marks and U+FEFF.
func AppendString(dst []byte, s string) []byte { return AppendQuoted(dst, UnsafeBytes(s)) }

// UnsafeBytes returns the bytes of s without copying them. They must not be modified.
func UnsafeBytes(s string) []byte { return unsafe.Slice(unsafe.StringData(s), len(s)) }

func AppendQuoted(dst, s []byte) []byte {
	if i := PlainEnd(s, 0); i < len(s) {
		dst = appendEscaped(append(dst, '"'), s, i)
		return append(dst, '"')
	}
	at, end := len(dst)+1, len(dst)+1+len(s)
	dst = slices.Grow(dst, len(s)+2)[:end+1]
	dst[at-1], dst[end] = '"', '"'
	copy(dst[at:], s)
	return dst
}

const (
	lowBits  = 0x0101010101010101
	highBits = 0x8080808080808080
)

// nonPlainMask tests the eight bytes of x at once (SWAR), and sets the top bit of each byte that is not plain. A plain byte is
// printable ASCII other than '"' and '\\'.
//
// A non-ASCII byte has the bit already, and DEL gets it by adding one. A byte below space gets it by the borrow of a
// subtraction, as does a quote or backslash once XOR has made it zero. A carry or borrow may wrongly mark the next higher
// byte, but it comes only from a marked byte, so the lowest set bit is always correct.
func nonPlainMask(x uint64) uint64 {
	quote := x ^ lowBits*'"'
	slash := x ^ lowBits*'\\'
	return (x | (x + lowBits) | (x - lowBits*' ') | (quote - lowBits) | (slash - lowBits)) & highBits
}

// PlainEnd returns the offset of the first byte at or after i that is not plain, or len(s). A plain byte is printable ASCII
// other than '"' and '\\'.
func PlainEnd(s []byte, i int) int {
	switch n := len(s) - i; {
	case n >= 8:
		// Names are short, so test one word first. Messages are long and mostly plain, so then test 32 bytes at a time.
		if mask := nonPlainMask(binary.LittleEndian.Uint64(s[i:])); mask != 0 {
			return i + bits.TrailingZeros64(mask)/8
		}
		for i += 8; i+32 <= len(s); i += 32 {
			p := s[i : i+32]
			if nonPlainMask(binary.LittleEndian.Uint64(p))|nonPlainMask(binary.LittleEndian.Uint64(p[8:]))|
				nonPlainMask(binary.LittleEndian.Uint64(p[16:]))|nonPlainMask(binary.LittleEndian.Uint64(p[24:])) != 0 {
				break
			}
		}
		for ; i+8 <= len(s); i += 8 {
			if mask := nonPlainMask(binary.LittleEndian.Uint64(s[i:])); mask != 0 {
				return i + bits.TrailingZeros64(mask)/8
			}
		}
		// Test the remainder, under eight bytes, with a load that overlaps bytes already known to be plain.
		if i == len(s) || nonPlainMask(binary.LittleEndian.Uint64(s[len(s)-8:])) == 0 {
			return len(s)
		}
	case n >= 4:
		x := uint64(binary.LittleEndian.Uint32(s[i:])) | uint64(binary.LittleEndian.Uint32(s[len(s)-4:]))<<32
		if nonPlainMask(x) == 0 {
			return len(s)
		}
	}
	for i < len(s) && isPlain(s[i]) {
		i++
	}
	return i
}

// TextEnd is like [PlainEnd], but goes on past letters of any script. It may also stop at a rare character that needs no escape.
func TextEnd(s []byte, i int) int {
	for {
		i = PlainEnd(s, i)
		start := i
		for i < len(s) {
			next := &letterStarts[s[i]]
			end := i + next.size
			isLetter := end > i && end <= len(s) && next.low <= s[i+1] && s[i+1] <= next.high && !utf8.RuneStart(s[end-1])
			if !isLetter {
				break
			}
			i = end
		}
		if i == start {
			return i
		}
	}
}

// letterStarts has, for a first byte of UTF-8, the character's size and a range of second bytes. All characters that begin
// with two such bytes are valid, and none is a display control.
var letterStarts = func() (starts [256]struct {
	size      int
	low, high byte
}) {
	for c := 0xc2; c <= 0xef; c++ {
		starts[c].size, starts[c].low, starts[c].high = 2+c/0xe0, 0x80, 0xbf
	}
	starts[0xc2].low = 0xa0  // C1 controls
	starts[0xd8].low = 0x9d  // U+061C
	starts[0xe0].low = 0xa0  // overlong forms
	starts[0xe2].low = 0x82  // bidi marks and line separators
	starts[0xed].high = 0x9f // surrogates
	starts[0xef].low = 0xbc  // U+FEFF
	return starts
}()

// PrintableEnd is like [PlainEnd], but goes on past '"' and '\\'.
func PrintableEnd(s []byte, i int) int {
	for ; i+8 <= len(s); i += 8 {
		x := binary.LittleEndian.Uint64(s[i:])
		if (x|(x+lowBits)|(x-lowBits*' '))&highBits != 0 { // see nonPlainMask
			break
		}
	}
	for i < len(s) && ' ' <= s[i] && s[i] < 0x7f {
		i++
	}
	return i
}

func isPlain(c byte) bool {
	if c < ' ' || c >= 0x7f {
		return false
	}
	return c != '"' && c != '\\'
}

const lowerHex = "0123456789abcdef"

// appendEscaped appends s, which is plain up to i, as the contents of a JSON string.
func appendEscaped(dst, s []byte, i int) []byte {
	start := 0
	for i = TextEnd(s, i); i < len(s); i = TextEnd(s, i) {
		r, n := utf8.DecodeRune(s[i:])
		switch {
		case r < utf8.RuneSelf:
			dst = appendASCIIEscape(append(dst, s[start:i]...), s[i])
		case n == 1:
			dst = append(append(dst, s[start:i]...), "\ufffd"...)
		case isDisplayControl(r):
			dst = appendUnicodeEscape(append(dst, s[start:i]...), r)
		default:
			i += n
			continue
		}
		i += n
		start = i
	}
	return append(dst, s[start:]...)
}

func appendASCIIEscape(dst []byte, c byte) []byte {
	switch c {
	case '"', '\\':
		return append(dst, '\\', c)
	case '\n':
		return append(dst, '\\', 'n')
	case '\r':
		return append(dst, '\\', 'r')
	case '\t':
		return append(dst, '\\', 't')
	case '\b':
		return append(dst, '\\', 'b')
	case '\f':
		return append(dst, '\\', 'f')
	}
	return append(dst, '\\', 'u', '0', '0', lowerHex[c>>4], lowerHex[c&15])
}

// appendUnicodeEscape appends \uXXXX. r must be below U+10000.
func appendUnicodeEscape(dst []byte, r rune) []byte {
	return append(dst, '\\', 'u', lowerHex[r>>12&15], lowerHex[r>>8&15], lowerHex[r>>4&15], lowerHex[r&15])
}

// isDisplayControl reports whether r, which must not be ASCII, affects how the text around it is displayed: the C1 controls
// (U+009B begins an escape sequence), line separators, bidi marks and the BOM.
func isDisplayControl(r rune) bool {
	switch {
	case r <= 0x9f:
		return true
	case r < 0x200e:
		return r == 0x061c
	case r <= 0x200f, 0x2028 <= r && r <= 0x202e, 0x2066 <= r && r <= 0x2069:
		return true
	}
	return r == 0xfeff
}
