// Package textline scans the parts of text log lines that both the parser and the text format need: times and logfmt pairs.
package textline

import (
	"bytes"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// ScanTime returns the length of the timestamp at the start of b, or 0 if there is none. It accepts any format that has
// hours and minutes, and seconds since 1970.
func ScanTime(b []byte) (end int) {
	hasClock, hasZone := false, false
	for i := 0; i < len(b); {
		w := timeWord(b[i:])
		switch {
		case len(w) == 0:
			return end
		case !hasClock && isMonthOrWeekday(w):
		case !hasClock && jsonline.IsDigit(w[0]):
			colon := bytes.IndexByte(w, ':')
			hasMinutes := colon > 0 && len(w) > colon+2 && jsonline.IsDigit(w[colon+2])
			hasClock = hasMinutes || i == 0 && isUnixTime(w)
		case !hasClock:
			return end
		case isUTC(w) && len(timeWord(b[i+len(w):])) > 0: // an offset or a PID is attached
			n := ScanOffsetAfterUTC(b[i+len(w):])
			if n == 0 {
				return i + len(w)
			}
			w = b[i : i+len(w)+n]
			hasZone = true
		case isZoneOrAMPM(w), !hasZone && isZoneOffset(w, b[i+len(w):]):
			hasZone = true
		default:
			return end
		}
		i += len(w)
		if hasClock {
			end = i
		}
		for i < len(b) && separatesWords(b[i], hasClock) {
			i++
		}
	}
	return end
}

// isUnixTime reports whether w begins with enough digits to be a count of seconds since 1970.
func isUnixTime(w []byte) bool { return len(w)-len(bytes.TrimLeft(w, "0123456789")) >= 10 }

// separatesWords reports whether c separates the words of a timestamp. Punctuation does so only before the time of day,
// as in "23-Dec-2026 10:00".
func separatesWords(c byte, afterClock bool) bool {
	switch c {
	case ',', '-', '/':
		return !afterClock
	}
	return c == ' '
}

// timeWord returns the token at the start of b: either letters, or digits with the separators between them. A T between
// digits and a Z after them are part of the token.
func timeWord(b []byte) []byte {
	i := 0
	if len(b) > 0 && isLetter(b[0]) {
		for i < len(b) && isLetter(b[i]) {
			i++
		}
		return b[:i]
	}
	for ; i < len(b); i++ {
		if jsonline.IsDigit(b[i]) {
			continue
		}
		digitFollows := i+1 < len(b) && jsonline.IsDigit(b[i+1])
		if !digitFollows || strings.IndexByte(":-/.,T+|", b[i]) < 0 {
			break
		}
	}
	if i > 0 && i < len(b) && b[i] == 'Z' {
		i++
	}
	return b[:i]
}

func isMonthOrWeekday(w []byte) bool {
	return len(w) == 3 && w[0] <= 'Z' &&
		strings.Contains("Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec Mon Tue Wed Thu Fri Sat Sun", string(w))
}

func isUTC(w []byte) bool { return string(w) == "UTC" || string(w) == "GMT" }

// isZoneOrAMPM reports whether w can follow the time of day: "UTC", "CEST", "PM", "+0100".
func isZoneOrAMPM(w []byte) bool {
	switch string(w) {
	case "AM", "PM", "UTC", "GMT", "CET", "CEST", "EET", "EEST", "WET", "BST", "IST", "JST", "KST", "MSK",
		"EST", "EDT", "CST", "CDT", "MST", "MDT", "PST", "PDT", "AEST", "AEDT":
		return true
	}
	return (w[0] == '+' || w[0] == '-') && len(w) == 5
}

// isZoneOffset reports whether w is a zone offset such as "-03" or "+05:30". A message may also begin with a signed number, so
// more of the line's header must follow: a bracket, a separator, or a level such as "LOG:".
func isZoneOffset(w, after []byte) bool {
	signed := w[0] == '+' || w[0] == '-'
	validLength := len(w) == len("-03") || len(w) == len("+05:30") && w[3] == ':'
	if !signed || !validLength {
		return false
	}
	next := bytes.TrimLeft(after, " ")
	if string(w[1:3]) > "14" || len(next) == 0 {
		return false
	}
	word := next[:len(next)-len(bytes.TrimLeft(next, "ABCDEFGHIJKLMNOPQRSTUVWXYZ"))]
	if len(word) >= len("LOG") {
		return jsonline.LevelOf(word) != 0 || bytes.HasPrefix(next[len(word):], []byte(":"))
	}
	return strings.IndexByte("[]:", next[0]) >= 0 || bytes.HasPrefix(next, []byte(`,"`)) || bytes.HasPrefix(next, []byte(",,"))
}

// ParseTime parses a complete timestamp: date, time of day and zone. It accepts RFC 3339 and its common variants: a space
// for the T, slashes, a comma before the fraction, " UTC", "+0100", "-03", " GMT+8".
func ParseTime(b []byte) (time.Time, bool) {
	const dateAndTime = len("2006-01-02T15:04:05")
	if len(b) <= dateAndTime || len(b) > 40 {
		return time.Time{}, false
	}
	if b[4] != '-' && b[4] != '/' {
		return time.Time{}, false
	}
	var buf [48]byte
	s := append(buf[:0], b...)
	s[4], s[7] = '-', '-'
	if s[10] == ' ' {
		s[10] = 'T'
	}
	if s[dateAndTime] == ',' {
		s[dateAndTime] = '.'
	}
	n := dateAndTime + bytes.IndexAny(s[dateAndTime:], " +-Z")
	if n < dateAndTime {
		return time.Time{}, false // no zone
	}
	zone, offset := CutOffsetAfterUTC(bytes.TrimLeft(b[n:], " "))
	switch {
	case isUTC(zone):
		s = append(s[:n], 'Z')
	case len(zone) == 3:
		s = append(append(s[:n], zone...), ":00"...)
	case len(zone) == 5:
		s = append(append(append(s[:n], zone[:3]...), ':'), b[len(b)-2:]...)
	default:
		s = append(s[:n], zone...)
	}
	t, err := time.Parse(time.RFC3339Nano, string(s))
	if err != nil {
		return time.Time{}, false
	}
	return t.Add(-offset), true
}

func isLetter(c byte) bool { return 'a' <= c|' ' && c|' ' <= 'z' }
