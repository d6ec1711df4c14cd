package logrusmask

import (
	"bytes"
	"strconv"
	"strings"
	"unicode/utf8"
	"unsafe"
)

// Every entry passes these functions, so they use no regular expressions, and do not allocate.

// appendPlain appends text without colours, and with its escapes decoded. It takes a run of backslashes for one, so that it
// treats a text and its quoted form alike.
func appendPlain(dst []byte, text string) []byte {
	start := len(dst)
	for {
		before, rest, found := strings.Cut(text, `\`)
		dst = append(dst, before...)
		if !found {
			return dst[:start+len(removeColors(dst[start:]))]
		}
		dst, text = appendEscaped(dst, strings.TrimLeft(rest, `\`))
	}
}

// appendEscaped appends what the start of text stands for after a backslash, and returns the rest of text.
func appendEscaped(dst []byte, text string) (_ []byte, rest string) {
	first, _ := utf8.DecodeRuneInString(text)
	if isSeparator(first) {
		return dst, text
	}
	if at := strings.IndexRune("abfnrtvABFNRTV", first); at >= 0 { // a layout may be in upper case
		return append(dst, "\a\b\f\n\r\t\v"[at%7]), text[1:]
	}
	end := 1 + 1<<(1+strings.IndexRune("xuU", first)) // they have 2, 4 and 8 digits
	if end == 2 || end > len(text) || strings.Trim(text[1:end], "0123456789abcdefABCDEF") != "" {
		return append(dst, '\\'), text
	}
	code, _ := strconv.ParseUint(text[1:end], 16, 32)
	if first == 'x' { // \xc3 is a byte, not a letter
		return append(dst, byte(code)), text[end:]
	}
	return utf8.AppendRune(dst, rune(code)), text[end:]
}

// removeColors changes text in place.
func removeColors(text []byte) []byte {
	kept := text[:0]
	for {
		at := bytes.IndexByte(text, '\x1b')
		if at < 0 {
			return append(kept, text...)
		}
		if n := colorLen(asString(text[at:])); n > 0 {
			kept, text = append(kept, text[:at]...), text[at+n:]
		} else {
			kept, text = append(kept, text[:at+1]...), text[at+1:]
		}
	}
}

// colorLen returns the length of the colour code with which text begins, or 0.
func colorLen(text string) int {
	rest, found := strings.CutPrefix(text, "\x1b[")
	if !found {
		return 0
	}
	rest, found = strings.CutPrefix(strings.TrimLeft(rest, "0123456789;"), "m")
	if !found {
		return 0
	}
	return len(text) - len(rest)
}

// removeFraction removes the fraction of a second from the first time of day that has one. It changes text in place.
func removeFraction(text []byte) []byte {
	const digits = "0123456789"
	for rest, found := text, true; found; {
		_, rest, found = bytes.Cut(rest, []byte(":"))
		hasPoint := len(rest) > 3 && (rest[2] == '.' || rest[2] == ',')
		if hasPoint && len(bytes.TrimLeft(rest[:2], digits))+len(bytes.TrimLeft(rest[3:4], digits)) == 0 {
			return append(text[:len(text)-len(rest)+2], bytes.TrimLeft(rest[3:], digits)...)
		}
	}
	return text
}

// asString returns text without a copy. The result must not be used after text has changed.
func asString(text []byte) string { return unsafe.String(unsafe.SliceData(text), len(text)) }
