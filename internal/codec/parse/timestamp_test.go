package parse

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/long"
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

func TestOffsetAfterUTC(t *testing.T) {
	for zone, minutes := range map[string]int{
		"GMT": 0, "UTC+0": 0, "GMT+8": 480, "GMT-8": -480, "UTC-03": -180, "UTC+14": 840,
		"GMT-0800": -480, "GMT+05:00": 300, "GMT+5:30": 330, "UTC+05:45": 345, "GMT-03:30": -210,
	} {
		want := time.Date(2026, 3, 4, 13, 55-minutes, 36, 0, time.UTC)
		check := func(line, way string, r record.Record) {
			if !r.Time.Equal(want) || r.Level != record.Error {
				t.Errorf("%s as %s: got %v at %v, want an error at %v", line, way, r.Level, r.Time, want)
			}
		}
		for _, format := range []string{
			"2026-03-04 13:55:36 %s ERROR failed",
			"2026-03-04 13:55:36.000 %s: ERROR: failed",
			"[2026-03-04 13:55:36 %s] ERROR failed",
			`time="2026-03-04 13:55:36 %s" level=error msg=failed`,
			`{"time":"2026-03-04 13:55:36 %s","level":"error"}`,
			`{"time":"Wed, 04 Mar 2026 13:55:36 %s","level":"error"}`,
			`{"time":"Wed Mar 04 13:55:36 %s 2026","level":"error"}`,
		} {
			line := fmt.Sprintf(format, zone)
			for way, r := range parseEachWay(t, line) {
				check(line, way, r)
			}
		}
		for _, format := range []string{
			"[Wed Mar 04 2026 13:55:36 %s (Local Time)] ERROR failed", // JavaScript
			"Wed Mar 04 13:55:36 %s 2026 ERROR failed",                // Java
		} {
			line := fmt.Sprintf(format, zone)
			check(line, "a file", parseFile(t, line, noon, 1000)[0])
		}
	}
}

func TestNumberAfterUTCIsNoOffset(t *testing.T) {
	want := time.Date(2026, 3, 4, 13, 55, 36, 0, time.UTC)
	for _, after := range []string{"-1234", "-4300", "-130", "-27", "-12000", "-7-app", "-1200-app", "-5f3a.1b", " -8", " +5 rows"} {
		line := "2026-03-04 13:55:36 UTC" + after + " LOG:  ready"
		for way, r := range parseEachWay(t, line) {
			if !r.Time.Equal(want) {
				t.Errorf("%s as %s: got %v, want %v", line, way, r.Time, want)
			}
		}
	}
}

func TestCutTimeOfDayFollowsItsGrammar(t *testing.T) {
	grammar := regexp.MustCompile(`^(\d\d?):(\d\d)(?::(\d\d)(?:[.,](\d{1,9})\d*)?)?(?: ?([AP]M)\b)?(?: ?(Z|[+-]\d\d:?\d\d)\b)?`)
	pieces := []string{":", ":07", ":59", ".", ",5", ".1234567891", "0", " ", " ", "PM", "Z", "+01", "-0330", "+01:00", "_", "x", "]"}
	random := rand.New(rand.NewPCG(long.Seed(), 0))
	for range 5000 {
		text := []string{"1:05", "11:05", "11:05:36"}[random.IntN(3)]
		for range random.IntN(5) {
			text += pieces[random.IntN(len(pieces))]
		}
		m := grammar.FindStringSubmatch(text)
		want := timeOfDay{hour: atoi(m[1]), minute: 5, second: atoi(m[3]), nanosecond: atoi((m[4] + "000000000")[:9]), offset: m[6]}
		if m[5] == "PM" {
			want.hour += 12
		}
		got, rest, _ := cutTimeOfDay([]byte(text))
		got.abbreviation = ""
		if got != want || string(rest) != text[len(m[0]):] {
			t.Fatalf("%q: got %+v before %q, want %+v before %q", text, got, rest, want, text[len(m[0]):])
		}
	}
}

func TestCachedDateAndZoneDoNotOutliveTheirLines(t *testing.T) {
	lines := []string{
		`10.0.0.7 - - [22/Dec/2026:22:34:05 +0100] "GET / HTTP/1.1" 200 1`,
		`10.0.0.81 - - [22/Dec/2026:22:34:06 +0100] "GET / HTTP/1.1" 200 1`,
		`10.0.0.81 - - [23/Dec/2026:22:34:07 +0100] "GET / HTTP/1.1" 200 1`,
		`10.0.0.7 - - [23/Dec/2026:22:34:08 -0500] "GET / HTTP/1.1" 200 1`,
		`10.0.0.7 - - [23/Dec/2026:22:34:09] "GET / HTTP/1.1" 200 1`,
	}
	for i, r := range parseFile(t, strings.Join(lines, "\n"), noon, 7) {
		if alone := parseFile(t, lines[i], noon, 7)[0]; !r.Time.Equal(alone.Time) {
			t.Errorf("%s: got %v, want %v as in a file of its own", lines[i], r.Time, alone.Time)
		}
	}
}
