package aggregate

import (
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/codec/units"
	"github.com/logbraid/logbraid/internal/format/timezone"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// Intervals have no gaps and no overlap, and days are calendar days. These zones change their offset at midnight, by half an
// hour, or by a whole day. 2040 is a leap year beyond their transition tables.
func TestIntervalsFollowWallClock(t *testing.T) {
	for _, name := range []string{"UTC", "Europe/Berlin", "America/Havana", "America/Santiago", "Australia/Lord_Howe", "Asia/Kathmandu", "Pacific/Apia"} {
		zone, err := timezone.Load(name)
		testutil.Must(t, err)
		date := func(at time.Time) string { return at.In(zone).Format(time.DateOnly) }
		for _, every := range []time.Duration{45 * time.Minute, time.Hour, 6 * time.Hour, units.Day, 7 * units.Day} {
			for _, year := range []int{2011, 2040} {
				q := Query{interval: every, zone: zone}
				start := q.intervalStart(time.Date(year, 2, 1, 0, 0, 0, 0, time.UTC))
				for last := start.AddDate(1, 0, 0); start.Before(last); {
					end := q.intervalEnd(start)
					adjacent := q.intervalStart(end.Add(-1)).Equal(start) && q.intervalStart(end).Equal(end)
					if !end.After(start) || !adjacent {
						t.Fatalf("%s, every %v: %v to %v", name, every, start, end)
					}
					if every == units.Day && (date(end.Add(-1)) != date(start) || date(end) == date(start)) {
						t.Fatalf("%s: %v to %v is not one day", name, start, end)
					}
					if every > units.Day && start.In(zone).Weekday() != time.Monday {
						t.Fatalf("%s: a week begins at %v", name, start)
					}
					start = end
				}
			}
		}
	}
}
