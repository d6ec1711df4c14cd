package aggregate

import (
	"cmp"
	"encoding/json"
	"time"

	"github.com/logbraid/logbraid/internal/codec/units"
	"github.com/logbraid/logbraid/internal/format/timezone"
)

// Time intervals follow the wall clock of the query's zone, so a day may have 23 or 25 hours. Until the rows are final their
// keys are in UTC, so that they sort as text.

// intervalStart returns the start of the interval that t is in, in UTC.
func (q *Query) intervalStart(t time.Time) time.Time {
	t = t.In(cmp.Or(q.zone, time.UTC))
	for {
		start := q.wallIntervalStart(t).Add(-zoneOffset(t))
		change, _ := t.ZoneBounds()
		if change.IsZero() || start.After(change) {
			return start
		}
		if q.startsInterval(change) {
			return change.UTC()
		}
		t = change.Add(-1)
	}
}

// intervalEnd returns the start of the next interval, in UTC.
func (q *Query) intervalEnd(t time.Time) time.Time {
	t = t.In(cmp.Or(q.zone, time.UTC))
	for {
		end := q.wallIntervalStart(t).Add(q.interval).Add(-zoneOffset(t))
		_, change := t.ZoneBounds()
		if change.IsZero() {
			return end
		}
		if !change.After(t) { // ZoneBounds ends a leap year one day early
			change = t.Add(units.Day)
		}
		if end.Before(change) {
			return end
		}
		if q.startsInterval(change) {
			return change.UTC()
		}
		t = change
	}
}

// startsInterval reports whether a change of offset moves the clock into another interval, or repeats a whole one.
func (q *Query) startsInterval(change time.Time) bool {
	before := change.Add(-1)
	return !q.wallIntervalStart(before).Equal(q.wallIntervalStart(change)) || zoneOffset(before)-zoneOffset(change) >= q.interval
}

// wallIntervalStart rounds the wall-clock time of t down to an interval, and returns it as if it were UTC. Intervals count from
// 1970, except that weeks begin on Monday.
func (q *Query) wallIntervalStart(t time.Time) time.Time {
	var shift time.Duration // Truncate counts from a Monday in the year 1
	if epoch := time.Unix(0, 0); q.interval%(7*units.Day) != 0 {
		shift = epoch.Sub(epoch.Truncate(q.interval))
	}
	return t.UTC().Add(zoneOffset(t) - shift).Truncate(q.interval).Add(shift)
}

func zoneOffset(t time.Time) time.Duration {
	_, seconds := t.Zone()
	return time.Duration(seconds) * time.Second
}

func (q *Query) appendTimeKey(dst []byte, start time.Time) []byte {
	if q.interval%time.Second != 0 {
		return start.AppendFormat(dst, `"2006-01-02T15:04:05.000Z"`)
	}
	return start.AppendFormat(dst, `"2006-01-02T15:04:05Z"`)
}

// convertTimes converts the cells that hold a record's time to the query's zone.
func (q *Query) convertTimes(row []json.RawMessage) {
	for i := range row {
		if q.sourceField(i) == "time" {
			row[i] = timezone.ConvertJSON(row[i], q.zone)
		}
	}
}
