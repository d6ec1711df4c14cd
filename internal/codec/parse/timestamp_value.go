package parse

import (
	"strconv"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/textline"
)

// This file reads a value that is a timestamp as a whole, such as that of a JSON field.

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

// maxLayoutTextLen is the longest text that localLayouts are tried on.
const maxLayoutTextLen = 64

// parseTime reads a time from the text or the number of a JSON field.
func parseTime(s string) (time.Time, bool) {
	if t, ok := textline.ParseTime(jsonline.UnsafeBytes(s)); ok {
		return t.UTC(), true
	}
	if t, ok := parseEpoch(s); ok || len(s) > maxLayoutTextLen {
		return t, ok
	}
	stamp, ahead := textline.CutOffsetAfterUTC(jsonline.UnsafeBytes(s)) // package time accepts GMT+8, but does not apply it
	for _, layout := range localLayouts {
		if t, err := time.ParseInLocation(layout, unsafeString(stamp), time.Local); err == nil {
			if name, offset := t.Zone(); offset == 0 { // package time gives that offset to a name that is not local
				t = t.Add(-time.Duration(zoneOffsetHours[name]) * time.Hour)
			}
			if strings.Contains(layout, "MST") || layout == time.RFC1123Z { // time.Local would mean that it names no zone
				t = t.UTC()
			}
			return t.Add(-ahead), true
		}
	}
	return parseTimeWithZoneName(s)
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
	return time.Unix(0, nanos).UTC(), err == nil && countLeadingDigits(jsonline.UnsafeBytes(text)) == len(text) && nanos >= 1e17
}

// parseTimeWithZoneName reads "2025-10-26 02:10:00.000 CEST".
func parseTimeWithZoneName(s string) (time.Time, bool) {
	space := strings.LastIndexByte(s, ' ')
	clock, name := s[:max(0, space)], s[space+1:]
	local, err := time.ParseInLocation(time.DateTime, clock, time.Local)
	zone := zoneNamed(name, local)
	if err != nil || zone == nil {
		return time.Time{}, false
	}
	t, err := time.ParseInLocation(time.DateTime, clock, zone)
	return t, err == nil
}
