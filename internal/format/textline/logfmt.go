package textline

import (
	"bytes"
	"strconv"
)

// A Pair is one key=value of a logfmt line. Its slices alias the line.
type Pair struct {
	Key []byte
	Raw []byte // the value as written, with its quotes
}

// Quoted reports whether the value is in quotes.
func (p Pair) Quoted() bool { return len(p.Raw) > 0 && p.Raw[0] == '"' }

// Value returns the value without quotes and escapes.
func (p Pair) Value() []byte {
	if !p.Quoted() {
		return p.Raw
	}
	if bytes.IndexByte(p.Raw, '\\') >= 0 {
		if text, err := strconv.Unquote(string(p.Raw)); err == nil {
			return []byte(text)
		}
	}
	return p.Raw[1 : len(p.Raw)-1]
}

// StandardKey returns the record key that the pair usually maps to: time, level, logger or msg. It returns "" for an ordinary
// field.
func (p Pair) StandardKey() string {
	switch string(p.Key) {
	case "level", "lvl", "severity", "loglevel", "log.level":
		return "level"
	case "time", "ts", "t", "timestamp":
		return "time"
	case "logger":
		return "logger"
	case "msg", "message":
		return "msg"
	}
	return ""
}

// CutPair returns the pair at the start of b, and the rest of b without leading spaces. If there is no pair, it returns b
// and false.
func CutPair(b []byte) (p Pair, rest []byte, ok bool) {
	n := 0
	for n < len(b) && isKeyByte(b[n]) {
		n++
	}
	if n == 0 || n == len(b) || b[n] != '=' {
		return Pair{}, b, false
	}
	end := n + 1
	if end < len(b) && b[end] == '"' {
		for end++; end < len(b) && b[end] != '"'; end++ {
			if b[end] == '\\' {
				end++
			}
		}
		end++
		if end > len(b) {
			return Pair{}, b, false
		}
	} else {
		for end < len(b) && b[end] > ' ' {
			end++
		}
	}
	rest = b[end:]
	for len(rest) > 0 && (rest[0] == ' ' || rest[0] == '\t') { // bytes.TrimLeft would take a tenth of the time to parse a line
		rest = rest[1:]
	}
	return Pair{Key: b[:n], Raw: b[n+1 : end]}, rest, true
}

// isKeyByte reports whether c can be part of a key.
func isKeyByte(c byte) bool {
	switch c {
	case '=', ':', '(':
		return false
	}
	return c > '"'
}
