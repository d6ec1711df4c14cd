package alert

import (
	"slices"
	"time"
)

// A surge is five minutes with at least minSurge records, ten times the rate of the group's busiest hour, and twice its busiest
// five minutes. Both peaks come from the past week, without surges. They also leave out the last three hours, so that a slow rise
// cannot raise its own limit. In its first day, a group also has the rate of its first ten minutes as a peak.
//
// Records count at their own times, so a backlog has the rates with which it was logged.

// A minute is a Unix time in minutes, or a number of minutes.
type minute int64

func minuteOf(t time.Time) minute { return minute(max(t.Unix(), 0) / 60) }

func (m minute) time() time.Time { return time.Unix(int64(m)*60, 0) }

const (
	minSurge = 20

	oneHour      minute = 60
	oneDay              = 24 * oneHour
	peakLag             = 3 * oneHour
	earlyMinutes minute = 10
	keptMinutes         = peakLag + oneHour
	keptDays            = 7 // before the current one

	// routineSurges is how many surges in as many days make them the group's usual pattern, as when a job has a burst in each run.
	routineSurges = 3
	// routineHours is in how many hours of a week a group must occur before its silences count as part of its pattern.
	routineHours = 24
	// maxRoutineSilence covers a long weekend.
	maxRoutineSilence = 4 * oneDay
)

// rates is what is kept of the times of a group's records. Its size is bounded.
type rates struct {
	Newest minute              `json:"newest"`
	Counts [keptMinutes]uint32 `json:"counts"` // a ring, up to Newest
	Days   []dayPeaks          `json:"days,omitempty"`

	First minute `json:"first"` // when the group last began without a peak
	Early uint32 `json:"early"` // the records of the earlyMinutes from First

	Surge     surge  `json:"surge,omitzero"`
	SkipUntil minute `json:"skip_until,omitempty"` // the last minute of the latest surge; no minute up to it becomes a peak
}

type dayPeaks struct {
	Start minute `json:"start"`
	Hour  uint32 `json:"hour"` // the most records in an hour that ends on this day
	Five  uint32 `json:"five"` // the same for five minutes

	ActiveHours int    `json:"active_hours"`
	Silence     minute `json:"silence"` // the longest that has ended on this day
	Surges      int    `json:"surges,omitempty"`
}

// A surge is open from its first minute until its end has alerted. The zero value is none.
type surge struct {
	Began     minute    `json:"began"`
	Limit     uint32    `json:"limit"` // the records in five minutes that made it a surge
	Peak      uint32    `json:"peak"`  // the most that it has had
	UsualHour uint32    `json:"usual_hour"`
	BusyAt    time.Time `json:"busy"` // when a record last showed more than half of Limit; by our clock, since the record's may be wrong
	Told      bool      `json:"told,omitempty"`
}

func (s surge) isOpen() bool { return s.Began != 0 }

// add counts a record of the minute m, which is read at the time now.
func (r *rates) add(m minute, now time.Time) {
	if m > r.Newest {
		r.advance(m)
	}
	// A record that is too old for Counts comes from a long backlog. Other workers' records of its time have made the peaks of a
	// young group alone, so those are too low.
	tooOld := m <= r.Newest-keptMinutes
	if !tooOld {
		r.Counts[m%keptMinutes]++
	}
	if tooOld || m < r.First+earlyMinutes {
		r.Early++
		return
	}
	five := r.sum(m-4, m)
	if !r.Surge.isOpen() {
		usualHour, usualFive := r.peaks()
		limit := max(minSurge, uint32(10*uint64(usualHour)/12), 2*usualFive)
		if five < limit || m <= r.SkipUntil {
			return
		}
		r.Surge = surge{Began: m, Limit: limit, UsualHour: usualHour}
		r.dayOf(m).Surges++
	}
	if five > r.Surge.Limit/2 {
		r.Surge.Peak = max(r.Surge.Peak, five)
		r.Surge.BusyAt = now
		r.SkipUntil = max(r.SkipUntil, m)
		if d := r.dayOf(m); r.surgesAfter(m-routineSurges*oneDay) >= routineSurges {
			d.Five = max(d.Five, five)
		}
	}
}

// surgesAfter counts the surges of the days that start after m.
func (r *rates) surgesAfter(m minute) (n int) {
	for _, d := range r.Days {
		if d.Start > m {
			n += d.Surges
		}
	}
	return n
}

// advance makes m the newest minute. The minutes that thereby become peakLag old go into the peaks.
func (r *rates) advance(m minute) {
	for old := max(r.Newest-peakLag, r.SkipUntil) + 1; old <= min(m-peakLag, r.Newest); old++ {
		if r.Counts[old%keptMinutes] > 0 {
			d := r.dayOf(old)
			d.Hour = max(d.Hour, r.sum(max(old-oneHour, r.SkipUntil)+1, old))
			d.Five = max(d.Five, r.sum(max(old-5, r.SkipUntil)+1, old))
		}
	}
	for fresh := max(r.Newest, m-keptMinutes) + 1; fresh <= m; fresh++ {
		r.Counts[fresh%keptMinutes] = 0
	}
	r.Days = slices.DeleteFunc(r.Days, func(d dayPeaks) bool { return m/oneDay-d.Start/oneDay > keptDays })
	today := r.dayOf(m)
	if m/oneHour != r.Newest/oneHour {
		today.ActiveHours++
	}
	if silence := m - r.Newest; silence <= maxRoutineSilence {
		today.Silence = max(today.Silence, silence)
	}
	r.Newest = m
	if usualHour, _ := r.peaks(); usualHour == 0 {
		r.First, r.Early = m, 0
	}
}

// sum returns the records from one minute to another, both included, as far as they are kept.
func (r *rates) sum(from, to minute) (n uint32) {
	for m := max(from, r.Newest-keptMinutes+1, 0); m <= to; m++ {
		n += r.Counts[m%keptMinutes]
	}
	return n
}

// dayOf returns the day of a minute, and adds it if necessary. The result is valid until the next call.
func (r *rates) dayOf(m minute) *dayPeaks {
	start := m - m%oneDay
	i := slices.IndexFunc(r.Days, func(d dayPeaks) bool { return d.Start == start })
	if i < 0 {
		i = len(r.Days)
		r.Days = append(r.Days, dayPeaks{Start: start})
	}
	return &r.Days[i]
}

// peaks returns the records of the busiest hour and of the busiest five minutes.
func (r *rates) peaks() (hour, five uint32) {
	if r.Newest-r.First < oneDay {
		hour = r.Early * uint32(oneHour/earlyMinutes)
	}
	for _, d := range r.Days {
		hour, five = max(hour, d.Hour), max(five, d.Five)
	}
	return hour, five
}

// usualSilence returns how long the group may be absent without counting as new again: twice its longest silence of the week, if
// it occurs routinely, and otherwise 0. So a warning that pauses each night does not alert each morning.
func (r *rates) usualSilence() time.Duration {
	hours, longest := 0, minute(0)
	for _, d := range r.Days {
		hours += d.ActiveHours
		longest = max(longest, d.Silence)
	}
	if hours < routineHours {
		return 0
	}
	return 2 * time.Duration(longest) * time.Minute
}
