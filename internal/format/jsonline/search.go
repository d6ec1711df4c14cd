package jsonline

import (
	"bytes"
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

// quotedEnd returns the offset after the first occurrence of text in quotes, or len(b) if there is none.
func quotedEnd(b, text []byte) int {
	for at := 1; at < len(b); {
		i := bytes.Index(b[at:len(b)-1], text)
		if i < 0 {
			break
		}
		begin := at + i
		at = begin + len(text)
		if b[begin-1] == '"' && b[at] == '"' {
			return at + 1
		}
	}
	return len(b)
}
