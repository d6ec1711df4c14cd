package text

import "time"

// Clock formats t in now's time zone. It omits the year and the date where they are those of now.
func Clock(t, now time.Time) string {
	t = t.In(now.Location())
	switch {
	case t.Year() != now.Year():
		return t.Format("2006-01-02 15:04Z07:00")
	case t.YearDay() != now.YearDay():
		return t.Format("01-02 15:04Z07:00")
	}
	return t.Format("15:04:05Z07:00")
}
