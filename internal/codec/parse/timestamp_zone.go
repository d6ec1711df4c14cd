package parse

import (
	"time"

	"github.com/logbraid/logbraid/internal/format/textline"
)

// zoneOf returns the zone of an offset such as "+01", "+0100", "+01:00" or "Z". For "" it returns the local zone.
func zoneOf(text string) *time.Location {
	switch text {
	case "":
		return time.Local
	case "Z", "UTC", "GMT":
		return time.UTC
	}
	return time.FixedZone("", int(textline.ParseOffset(text)/time.Second))
}

// zoneOffsetHours are the offsets of common unambiguous abbreviations. CST, PST, IST and BST are ambiguous.
var zoneOffsetHours = map[string]int{"CET": 1, "CEST": 2, "EET": 2, "EEST": 3, "JST": 9, "KST": 9, "AEST": 10, "AEDT": 11}

// zoneNamed returns the zone that an abbreviation means around a local time, or nil. The local zone's own abbreviations
// distinguish the two occurrences of the hour that repeats when daylight saving time ends.
func zoneNamed(name string, local time.Time) *time.Location {
	for _, shift := range [...]time.Duration{0, -3 * time.Hour, 3 * time.Hour} {
		if own, offset := local.Add(shift).Zone(); own == name {
			return time.FixedZone("", offset)
		}
	}
	if hours, ok := zoneOffsetHours[name]; ok {
		return time.FixedZone("", hours*3600)
	}
	return nil
}

// leadingZoneName returns the word that follows a time of day, if it can be a zone's abbreviation.
func leadingZoneName(after []byte) string {
	word := trimIndent(after)
	word = word[:nameLen(word)]
	if !isUpper(word) || levelByWord(word) != 0 {
		return ""
	}
	return unsafeString(word)
}
