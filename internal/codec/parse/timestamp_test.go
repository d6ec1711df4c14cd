package parse

import (
	"testing"
	"time"
)

func TestTextAroundATimeDoesNotChangeIt(t *testing.T) {
	const request = ` - - [22/Dec/2026:11:00:00 +0000] "GET / HTTP/1.1" 500 1`
	at := func(hour int, zone *time.Location) time.Time { return time.Date(2026, 12, 22, hour, 0, 0, 0, zone) }
	for line, want := range map[string]time.Time{
		"2001:db8:85a3::1" + request:                          at(11, time.UTC),
		"web1:80 192.0.2.1" + request:                         at(11, time.UTC),
		`INFO 2026-12-22 14:00:00 [web] "GET / HTTP/2" 200 1`: at(14, time.Local),
		"2026/12/22 14:00:00 AMQP connection lost":            at(14, time.Local),
		"2026-12-22 09:00:00,000 PMS ERROR sync failed":       at(9, time.Local),
		"2026/12/22 09:00:00 PM sync failed":                  at(21, time.Local),
	} {
		if got := parseFile(t, line, noon, 1000)[0].Time; !got.Equal(want) {
			t.Errorf("%s: got %v, want %v", line, got, want)
		}
	}
}

func TestZoneNameInJSONTime(t *testing.T) {
	want := time.Date(2023, 5, 13, 15, 50, 0, 0, time.UTC)
	for _, text := range []string{
		"Sat May 13 17:50:00 CEST 2023",
		"Sat May 13 15:50:00 UTC 2023",
		"Sun, 14 May 2023 00:50:00 JST",
		"Sat, 13 May 2023 15:50:00 GMT",
		"Sat, 13 May 2023 17:50:00 +0200",
	} {
		for way, r := range parseEachWay(t, `{"time":"`+text+`","msg":"x"}`) {
			if !r.Time.Equal(want) {
				t.Errorf("%s as %s: got %v, want %v", text, way, r.Time, want)
			}
		}
	}
}
