package units

import (
	"log/slog"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/format/timezone"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestParseDuration(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"0": 0, "250ms": 250 * time.Millisecond, "7d": 7 * Day, "1.5d": 36 * time.Hour, "1w2d3h": 9*Day + 3*time.Hour,
		" 90 minutes ": 90 * time.Minute, "1H 30m": 90 * time.Minute, "-1d": -Day,
	} {
		if got, err := ParseDuration(text); err != nil || got != want {
			t.Errorf("%q: %v, %v; want %v", text, got, err, want)
		}
	}
	for _, text := range []string{"", "-", "7", "d", "1M", "1y", "1d2", "1..5d", "100000w", "100MiB"} {
		if got, err := ParseDuration(text); err == nil {
			t.Errorf("%q is taken for %v", text, got)
		}
	}
}

func TestParseTime(t *testing.T) {
	now := time.Date(2026, 12, 10, 12, 0, 0, 0, time.FixedZone("", 3600))
	for text, want := range map[string]string{
		"15m":                           "2026-12-10T10:45:00Z",
		"2w":                            "2026-11-26T11:00:00Z",
		"2 days ago":                    "2026-12-08T11:00:00Z",
		"now":                           "2026-12-10T11:00:00Z",
		"today":                         "2026-12-09T23:00:00Z",
		"Yesterday":                     "2026-12-08T23:00:00Z",
		"yesterday 9:30":                "2026-12-09T08:30:00Z",
		"10:30":                         "2026-12-10T09:30:00Z",
		"13:00":                         "2026-12-09T12:00:00Z",
		"10:30Z":                        "2026-12-10T10:30:00Z",
		"2026/3/10":                     "2026-03-09T23:00:00Z",
		"2026-03-10T10:00":              "2026-03-10T09:00:00Z",
		"2026-03-10 10:00 UTC":          "2026-03-10T10:00:00Z",
		"2026-03-10 10:00:01,5":         "2026-03-10T09:00:01.5Z",
		"2026-03-10T10:00+05:30":        "2026-03-10T04:30:00Z",
		"2026-03-10 10:00-08":           "2026-03-10T18:00:00Z",
		"2026-03-10 10:00:00 +0200 EET": "2026-03-10T08:00:00Z",
		"2026-03-10T10:00:00.123456Z":   "2026-03-10T10:00:00.123456Z",
		"@86400":                        "1970-01-02T00:00:00Z",
	} {
		if got, err := ParseTime(text, now); err != nil || got.UTC().Format(time.RFC3339Nano) != want {
			t.Errorf("%q: %v, %v; want %s", text, got, err, want)
		}
	}
	for _, text := range []string{"", "2", "-1h", "z", "01/02/2026", "2026-02-30", "25:00", "2026-03-10-10:00", "10:00 CET", "@1790000000000"} {
		if got, err := ParseTime(text, now); err == nil {
			t.Errorf("%q is taken for %v", text, got)
		}
	}
}

func TestParseSlogLevel(t *testing.T) {
	for text, want := range map[string]slog.Level{"WARNING": slog.LevelWarn, "10": slog.LevelDebug, "info+2": 2, "err": slog.LevelError} {
		if got, err := ParseSlogLevel(text); err != nil || got != want {
			t.Errorf("%q: %v, %v; want %v", text, got, err, want)
		}
	}
	if _, err := ParseSlogLevel("loud"); err == nil {
		t.Error("loud is taken for a level")
	}
}

func TestDurationIsConvertedToUnitInFieldName(t *testing.T) {
	for _, c := range [][3]string{
		{"took", "1.50", "1.5"}, {"took", "1m30s", "90"}, {"took", "150µs", "0.00015"}, {"took", "0:00:01.500000", "1.5"},
		{"took", "2 days, 1:00:00", "176400"}, {"took", "-1 day, 23:59:59", "-1"}, {"items", "1s", "1"}, {"gain_min", "1m", "60"},
		{"duration_ms", "1.5s", "1500"}, {"elapsedMillis", "1s", "1000"}, {"p99(db.time_us)", "1ms", "1000"}, {"ms", "7", "7"},
		{"age_days", "36h", "1.5"}, {"took", "soon", ""}, {"took", "", ""}, {"took", "NaN", ""}, {"took", "10:30", ""},
	} {
		unit, _ := FieldUnit(c[0])
		if got, _ := AppendNumber(nil, []byte(c[1]), unit); string(got) != c[2] {
			t.Errorf("%q in %s: %s, want %s", c[1], c[0], got, c[2])
		}
	}
}

func TestParseTimeAcrossDSTChanges(t *testing.T) {
	for _, c := range []struct{ zone, now, text, want string }{
		{"Europe/Berlin", "2025-12-01T00:00:00Z", "2025-10-26 02:30", "2025-10-26T02:30:00+02:00"},
		{"America/New_York", "2025-12-01T00:00:00Z", "2025-11-02 01:30", "2025-11-02T01:30:00-04:00"},
		{"America/New_York", "2025-12-01T00:00:00Z", "2025-03-09 02:30", "2025-03-09T03:00:00-04:00"},
		{"America/Santiago", "2025-12-01T00:00:00Z", "2025-09-07", "2025-09-07T01:00:00-03:00"},
		{"Europe/Berlin", "2025-10-26T00:45:00Z", "02:30", "2025-10-26T02:30:00+02:00"},
		{"Europe/Berlin", "2025-10-26T01:45:00Z", "02:30", "2025-10-26T02:30:00+01:00"},
		{"Europe/Berlin", "2025-10-26T09:00:00Z", "18:00", "2025-10-25T18:00:00+02:00"},
	} {
		zone, err := timezone.Load(c.zone)
		testutil.Must(t, err)
		now, _ := time.Parse(time.RFC3339, c.now)
		if got, err := ParseTime(c.text, now.In(zone)); err != nil || got.Format(time.RFC3339) != c.want {
			t.Errorf("%+v: %v, %v", c, got, err)
		}
	}
}

func TestLevelListWithAnotherSeparatorIsRefused(t *testing.T) {
	for list, valid := range map[string]bool{
		"warn etl=debug": false, "WARN\tetl=debug,db=info": false, "warn;etl=debug": false, "warn，etl=debug": false,
		"etl=debug warn": false, "etl=debug db=info": false,
		"warn, etl=debug": true, "Order Book=debug": true, "error.page=debug": true, "info,Error Handler=debug": true,
	} {
		if levels, err := ParseLevels(list); (err == nil) != valid {
			t.Errorf("%q: got %v and the error %v; want it accepted: %t", list, levels, err, valid)
		}
	}
}
