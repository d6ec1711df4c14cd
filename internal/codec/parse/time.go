package parse

import (
	"strconv"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/textline"
)

// localLayouts are the layouts without a zone, or with names of days and months. A fraction is accepted after any seconds,
// also after a comma.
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
	if t, ok := textline.ParseTime(jsonline.Bytes(s)); ok {
		return t.UTC(), true
	}
	if t, ok := parseEpoch(s); ok || len(s) > 64 {
		return t, ok
	}
	for _, layout := range localLayouts {
		if t, err := time.ParseInLocation(layout, s, time.Local); err == nil {
			return t, true
		}
	}
	return parseAbbreviated(s)
}

// parseEpoch parses seconds, milliseconds, microseconds or nanoseconds since 1970, distinguished by their number of digits.
// It keeps every digit. It rejects a time before 1973: such a number is probably not a timestamp.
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
	return time.Unix(0, nanos).UTC(), err == nil && digits(jsonline.Bytes(text)) == len(text) && nanos >= 1e17
}
