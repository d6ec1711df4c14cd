package parse

import (
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestTimeZonesInAFile(t *testing.T) {
	utc := func(hour int) time.Time { return time.Date(2025, 10, 26, hour, 10, 0, 0, time.UTC) }
	local := time.Date(2025, 10, 26, 7, 10, 0, 0, time.Local)
	for line, want := range map[string]time.Time{
		"2025-10-26 07:10:00.000 -03 [71] ERROR:  x":   utc(10),
		"2025-10-26 07:10:00 +04 LOG:  x":              utc(3),
		"2025-10-26 07:10:00-03 x":                     utc(10),
		"2025-10-26 07:10:00 -0300 -03 [71] x":         utc(10),
		"2025-10-26 07:10:00 -12 degrees":              local,
		"2025-10-26 07:10:00 +10 EUR":                  local,
		"2025-10-26 07:10:00 GET /":                    local,
		"2025-10-26 02:10:00.000 CEST [71] LOG:  x":    utc(0),
		"2025-10-26 02:10:00.000 CET [71] LOG:  x":     utc(1),
		"Sun Oct 26 02:10:00 CEST 2025 x":              utc(0),
		`{"timestamp":"2025-10-26 02:10:00.000 CEST"}`: utc(0),
		`{"timestamp":"2025-10-26 07:10:00.000 -03"}`:  utc(10),
	} {
		if got := parseFile(t, line, testModTime, 100)[0].Time; !got.Equal(want) {
			t.Errorf("%s: %v, want %v", line, got, want)
		}
	}
}

func TestZoneAbbreviationResolvesDSTOverlap(t *testing.T) {
	chicago, err := time.LoadLocation("America/Chicago")
	testutil.Must(t, err)
	repeated := time.Date(2025, 11, 2, 1, 30, 0, 0, chicago)
	for name, hours := range map[string]int{"CDT": -5, "CST": -6} {
		if _, offset := repeated.In(zoneNamed(name, repeated)).Zone(); offset != hours*3600 {
			t.Errorf("%s: %d s", name, offset)
		}
	}
	if zoneNamed("CST", repeated.UTC()) != nil {
		t.Error("an ambiguous abbreviation has a zone")
	}
}
