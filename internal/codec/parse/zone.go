package parse

import (
	"strings"
	"time"
)

// zoneHours are the offsets of common unambiguous abbreviations. CST, PST, IST and BST are ambiguous.
var zoneHours = map[string]int{"CET": 1, "CEST": 2, "EET": 2, "EEST": 3, "JST": 9, "KST": 9, "AEST": 10, "AEDT": 11}

// zoneNamed returns the zone that an abbreviation means around a local time, or nil. The local zone's own abbreviations
// distinguish the two occurrences of the hour that repeats when daylight saving time ends.
func zoneNamed(name string, local time.Time) *time.Location {
	for _, shift := range [...]time.Duration{0, -3 * time.Hour, 3 * time.Hour} {
		if own, east := local.Add(shift).Zone(); own == name {
			return time.FixedZone("", east)
		}
	}
	if hours, ok := zoneHours[name]; ok {
		return time.FixedZone("", hours*3600)
	}
	return nil
}

// abbreviationAt returns the word that follows a time of day, if it can be a zone's abbreviation.
func abbreviationAt(after []byte) string {
	word := trimSpace(after)
	word = word[:nameLen(word)]
	if !isUpper(word) || levelByWord(word) != 0 {
		return ""
	}
	return textOf(word)
}

// parseAbbreviated reads "2025-10-26 02:10:00.000 CEST".
func parseAbbreviated(s string) (time.Time, bool) {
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
