package filter

import (
	"fmt"
	"math"
	"net/netip"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
	"github.com/logbraid/logbraid/internal/base/shell"
	"github.com/logbraid/logbraid/internal/codec/units"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/text"
)

var (
	isoTimePattern = lazyregexp.New(
		`^\d{4}-\d\d-\d\d(?:([T ])(\d\d:\d\d(?::\d\d)?)([.,]\d+)?( ?(?:Z|UTC|[+-]\d\d(?::?\d\d)?(?: [A-Z]+)?))?)?$`)
	clockPattern        = lazyregexp.New(`\d:\d\d(:\d\d(?:[.,](\d+))?)?`)
	relativeTimePattern = lazyregexp.New(`(?i)^(now|today|yesterday|@)| ago$`)
)

// A timeSpan is the day, minute, second or fraction of a second that a value names.
type timeSpan struct {
	start time.Time
	end   time.Time // exclusive
	isDay bool
}

// parseTimeSpan returns nil if the value is not a time.
func parseTimeSpan(value string, now time.Time) *timeSpan {
	start, err := units.ParseTime(value, now)
	if err != nil {
		return nil
	}
	start = start.In(now.Location())
	length := time.Second
	switch clock := clockPattern.FindStringSubmatch(value); {
	case clock != nil && clock[1] == "":
		length = time.Minute
	case clock != nil:
		length = time.Duration(math.Pow10(9 - len(clock[2])))
	case absoluteTimePattern.MatchString(value) && !strings.Contains(value, "@"):
		return &timeSpan{start: start, end: start.AddDate(0, 0, 1), isDay: true}
	default:
		start = start.Truncate(time.Second)
	}
	return &timeSpan{start: start, end: start.Add(length)}
}

// An isoTime holds the parts of an ISO 8601 time that follow its date. Each may be empty.
type isoTime struct {
	separator string
	clock     string
	fraction  string // with its point or comma
	zone      string
}

func splitISOTime(value string) (isoTime, bool) {
	parts := isoTimePattern.FindStringSubmatch(value)
	if parts == nil {
		return isoTime{}, false
	}
	return isoTime{separator: parts[1], clock: parts[2], fraction: parts[3], zone: parts[4]}, true
}

// isInstant reports whether a stored time has the seconds and the zone that it needs to be ordered against a time in any zone.
func (iso isoTime) isInstant() bool { return iso.zone != "" && len(iso.clock) == len(time.TimeOnly) }

// prefixOf returns t in the form and zone of iso, without the zone's text. It sorts before every stored form of t.
func (iso isoTime) prefixOf(t time.Time) string {
	if iso.zone != "" {
		if zoned, err := units.ParseTime("00:00"+iso.zone, t); err == nil {
			t = t.In(zoned.Location())
		}
	}
	if len(iso.clock) == len(time.TimeOnly) {
		return t.Format(time.DateOnly + iso.separator + time.TimeOnly + ".999999999")
	}
	return t.Format(time.DateOnly + iso.separator + time.TimeOnly[:len(iso.clock)])
}

// format returns t in the form and zone of iso.
func (iso isoTime) format(t time.Time) string {
	if iso.fraction == "" {
		return iso.prefixOf(t) + iso.zone
	}
	fraction := t.Format(iso.fraction[:1] + strings.Repeat("0", len(iso.fraction)-1))
	return iso.prefixOf(t.Truncate(time.Second)) + fraction + iso.zone
}

// observeText keeps an example of a field's text, if the field is compared with a time. It also looks for an address, if
// the field is compared with a CIDR range. value is the field's JSON.
func (o *observations) observeText(value []byte, values []Condition) {
	for i := range values {
		if values[i].span != nil && value[0] == '"' {
			o.exampleText = betterExample(o.exampleText, jsonline.Text(value))
		}
		if !o.sawAddress && value[0] == '"' && values[i].network().IsValid() {
			_, err := netip.ParseAddr(jsonline.Text(value))
			o.sawAddress = err == nil
		}
	}
}

// betterExample prefers an ISO time to a placeholder such as "never".
func betterExample(kept, other string) string {
	if other == "" || isoTimePattern.MatchString(kept) {
		return kept
	}
	return other
}

// timeNote returns a note if v, one of the comparison's values, is a time that does not select what it seems to.
func (c *comparison) timeNote(v Condition, seen observations, representative bool) string {
	if v.span == nil {
		return ""
	}
	name := Quote(c.key)
	if c.isColumn && strings.Contains(c.key, "(") {
		name = c.key
	}
	if c.sourceField != "time" {
		if seen.sawEqual || !representative {
			return ""
		}
		return v.timeAsTextNote(name, seen.exampleText)
	}
	// A record at midnight does not stand for its day, but a row of --every may.
	found := seen.sawEqual && (c.isColumn || !v.span.isDay)
	if v.isOrdering() || found || v.span.end.Sub(v.span.start) <= time.Nanosecond {
		return ""
	}
	start, end := v.span.start.Format(time.RFC3339Nano), v.span.end.Format(time.RFC3339Nano)
	namesPeriod := v.span.end.Sub(v.span.start) > time.Second // some logs have times in whole seconds
	return misreadIf(namesPeriod, fmt.Sprintf("%q is compared with one instant, to the nanosecond; for a range write the expression %s",
		c.key, shell.Quote(v.rangeExpr(name, start, end))))
}

// rangeExpr returns the expression that does for a range what the condition's = or != does for a value.
func (c *Condition) rangeExpr(name, start, end string) string {
	if c.op == "!=" {
		return fmt.Sprintf("(%s<%q or %[1]s>=%[3]q)", name, start, end)
	}
	return fmt.Sprintf("%s>=%q and %[1]s<%[3]q", name, start, end)
}

// timeAsTextNote returns a note if the value is a time in another form than example, which is a value of the field.
// name is the field as an expression spells it.
func (c *Condition) timeAsTextNote(name, example string) string {
	note := misread(fmt.Sprintf("%q holds text such as %q, so %q is not read as a time; ", c.key, text.Clip(example, 40), c.text))
	stored, ok := splitISOTime(example)
	if !ok {
		if example != "" && c.isOrdering() && relativeTimePattern.MatchString(c.text) {
			return note + "only text that begins with the year is in the order of time"
		}
		return ""
	}
	if c.hasFormOf(stored) {
		return ""
	}
	start, end := stored.prefixOf(c.span.start), stored.prefixOf(c.span.end)
	expr := name + c.op + Quote(stored.format(c.span.start))
	if c.op == "<" || c.op == ">=" {
		expr = name + c.op + Quote(start)
	} else if !c.isOrdering() && start != end {
		expr = c.rangeExpr(name, start, end)
	}
	return note + "write the expression " + shell.Quote(expr)
}

// hasFormOf reports whether the value is written like a stored time, so that the times are compared.
func (c *Condition) hasFormOf(stored isoTime) bool {
	typed, ok := splitISOTime(c.text)
	switch {
	case !ok:
		return false
	case !c.isOrdering():
		return len(typed.clock) == len(stored.clock) && typed.zone == stored.zone
	case typed.clock == "":
		return true
	}
	return stored.clock != "" && (typed.zone == "" || typed.zone == stored.zone || stored.isInstant())
}
