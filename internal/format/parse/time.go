package parse

import (
	"bytes"
	"strconv"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// scanTime returns how long the time is that b begins with, in any form that shows hours and minutes,
// or seconds since 1970; 0 if there is none.
func scanTime(b []byte) (end int) {
	clock := false
	for i := 0; i < len(b); {
		w := timeWord(b[i:])
		switch {
		case len(w) == 0:
			return end
		case !clock && isDateName(w):
		case !clock && isDigit(w[0]):
			colon := bytes.IndexByte(w, ':')
			clock = colon > 0 && len(w) > colon+2 && isDigit(w[colon+2]) || i == 0 && digits(w) >= 10
		case clock && isZone(w):
		default:
			return end
		}
		if i += len(w); clock {
			end = i
		}
		for i < len(b) && (b[i] == ' ' || !clock && strings.IndexByte(",-/", b[i]) >= 0) { // "23-Dec-2026 10:00"
			i++
		}
	}
	return end
}

// timeWord returns the letters, or the digits with what stands between them, that b begins with. A T
// or Z at their end is part of them.
func timeWord(b []byte) []byte {
	i := 0
	if len(b) > 0 && isLetter(b[0]) {
		for i < len(b) && isLetter(b[i]) {
			i++
		}
		return b[:i]
	}
	for i < len(b) && (isDigit(b[i]) || i+1 < len(b) && isDigit(b[i+1]) && strings.IndexByte(":-/.,T+|", b[i]) >= 0) {
		i++
	}
	if i > 0 && hasPrefix(b[i:], "Z") {
		i++
	}
	return b[:i]
}

func isDateName(w []byte) bool {
	return len(w) == 3 && strings.Contains("Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec Mon Tue Wed Thu Fri Sat Sun", textOf(w))
}

// isZone reports whether w can stand behind the time of day: "UTC", "CEST", "PM", "+0100".
func isZone(w []byte) bool {
	switch string(w) {
	case "AM", "PM", "UTC", "GMT", "CET", "CEST", "EET", "EEST", "WET", "BST", "IST", "JST", "KST", "MSK",
		"EST", "EDT", "CST", "CDT", "MST", "MDT", "PST", "PDT", "AEST", "AEDT":
		return true
	}
	return (w[0] == '+' || w[0] == '-') && len(w) == 5
}

// parseStamp reads a time that is whole: date, time of day and zone, as RFC 3339 has them, and with
// the usual liberties: a space for the T, slashes, a comma before the fraction, " UTC", "+0100".
func parseStamp(b []byte) (time.Time, bool) {
	const dateAndTime = len("2006-01-02T15:04:05")
	if len(b) <= dateAndTime || len(b) > 40 || b[4] != '-' && b[4] != '/' {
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
	switch zone := bytes.TrimLeft(s[n:], " "); {
	case string(zone) == "UTC", string(zone) == "GMT":
		s = append(s[:n], 'Z')
	case len(zone) == 5:
		s = append(append(append(s[:n], zone[:3]...), ':'), b[len(b)-2:]...)
	default:
		s = append(s[:n], zone...)
	}
	t, err := time.Parse(time.RFC3339Nano, textOf(s))
	return t, err == nil
}

// localLayouts are those without a zone, or with words. A fraction is accepted after any seconds, also
// after a comma.
var localLayouts = []string{
	"2006-01-02T15:04:05",
	"2006-01-02 15:04:05", // Python's asctime
	"2006/01/02 15:04:05", // Go's log
	time.RFC1123Z,
	time.RFC1123,
	time.UnixDate,
	time.ANSIC,
}

// parseTime reads a time from the text or the number of a JSON field.
func parseTime(s string) (time.Time, bool) {
	if t, ok := parseStamp(jsonline.Bytes(s)); ok {
		return t, true
	}
	if t, ok := parseEpoch(s); ok || len(s) > 64 {
		return t, ok
	}
	for _, layout := range localLayouts {
		if t, err := time.ParseInLocation(layout, s, time.Local); err == nil {
			return t, true
		}
	}
	return time.Time{}, false
}

// parseEpoch reads seconds, milliseconds, microseconds or nanoseconds since 1970, told apart by how many
// digits they have. It keeps every digit. A number before 1973 is more likely none of them.
func parseEpoch(s string) (time.Time, bool) {
	if strings.ContainsAny(s, "eE") && strings.Trim(s, "0123456789.eE+") == "" {
		f, _ := strconv.ParseFloat(s, 64)
		s = strconv.FormatFloat(f, 'f', -1, 64)
	}
	whole, fraction, _ := strings.Cut(s, ".")
	places := 9 // from the unit to nanoseconds
	for n := len(whole); n > 11 && places > 0; n -= 3 {
		places -= 3
	}
	text := whole + (fraction + "000000000")[:places]
	nanos, err := strconv.ParseInt(text, 10, 64)
	return time.Unix(0, nanos), err == nil && digits(jsonline.Bytes(text)) == len(text) && nanos >= 1e17
}
