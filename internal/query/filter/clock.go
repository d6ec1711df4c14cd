package filter

import (
	"bytes"
	"cmp"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/textline"
)

const dateLen = len(time.DateOnly)

// A clockTime is a value such as 2026-03-10T12:00 that is compared with the times in a field of the program's. Programs put
// a T or a space after the date, and write more or fewer digits, so the order of the texts is not that of the times.
type clockTime struct {
	digits  string // the time of day, with its fraction
	hasZone bool
}

// readClock sets c.clock if that applies. The stored values of time all have the form that c.text is given.
func (c *Condition) readClock(field string) {
	if c.span == nil || field == "time" {
		return
	}
	if typed, _ := splitISOTime(c.text); typed.clock != "" {
		c.clock = &clockTime{digits: typed.clock + typed.fraction, hasZone: typed.zone != ""}
	}
}

func isDateAndClock(text []byte) bool {
	return len(text) > dateLen && (text[dateLen] == 'T' || text[dateLen] == ' ')
}

// compareClock orders a stored time against the value. If both have a zone it orders the instants, and otherwise the clocks. Only
// the separator may differ for "=", so that a search can skip the lines without the value's text.
func (c *Condition) compareClock(stored []byte) int {
	if c.isOrdering() && c.clock.hasZone {
		if t, ok := textline.ParseTime(stored); ok {
			return t.Compare(c.span.start)
		}
	}
	typed := jsonline.UnsafeBytes(c.text)
	order := cmp.Or(bytes.Compare(stored[:dateLen], typed[:dateLen]), bytes.Compare(stored[dateLen+1:], typed[dateLen+1:]))
	if order == 0 || !c.isOrdering() || !bytes.HasPrefix(stored, typed[:dateLen]) {
		return order
	}
	rest, sameStart := bytes.CutPrefix(stored[dateLen+1:], jsonline.UnsafeBytes(c.clock.digits))
	rest = bytes.TrimLeft(rest, "0:.,")
	if sameStart && (len(rest) == 0 || !jsonline.IsDigit(rest[0])) {
		return 0 // 12:00:00.000 is 12:00
	}
	return order
}

// withOtherSeparator returns a date and a time of day with a space for its T, or a T for its space.
func withOtherSeparator(text string) string {
	return text[:dateLen] + strings.Replace("T ", text[dateLen:dateLen+1], "", 1) + text[dateLen+1:]
}
