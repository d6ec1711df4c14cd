package parse

import (
	"bytes"
	"cmp"
	"strconv"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/textline"
)

// A timestampParser parses the time in the head of a line, and supplies its missing parts: the local zone, and the year or date
// that puts it before the file's modification time.
type timestampParser struct {
	modTime      func() time.Time
	lastFallback time.Time // the last result of fallbackTime

	datePrefix string // the text before the last time of day; a cache key, as most lines repeat it
	date       date
	hasWeekday bool // datePrefix has a weekday, as in ctime and date(1), so the year follows the time of day
}

// A date has 0 for its unknown parts.
type date struct{ year, month, day int }

const months = "JanFebMarAprMayJunJulAugSepOctNovDec"

const weekdayExpr = `\b(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun),? +`

var weekdayPattern = lazyregexp.New(weekdayExpr)

// zoneSlack is how far a time may be after the file's modification time: the writer may be in another zone.
const zoneSlack = 48 * time.Hour

// datePatterns match the end of the text before the time of day. 03/04/2026 is not among them, because it is ambiguous.
var datePatterns = func() (forms []lazyregexp.Regexp) {
	const name = `(?P<m>Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)`
	for _, form := range []string{
		`(?P<y>\d{4})[-/.](?P<m>\d\d?)[-/.](?P<d>\d\d?)`,
		`(?P<y>\d{4})(?P<m>\d\d)(?P<d>\d\d)`,              // glog
		`(?P<d>\d\d?)[-/ ]` + name + `[-/ ](?P<y>\d{4})`,  // access logs, Redis, BIND
		name + ` +(?P<d>\d\d?)(?:,? (?P<y>\d{4}))?`,       // syslog, java.util.logging
		weekdayExpr + `(?P<d>\d\d?) ` + name,              // date(1) in British English
		`(?:^[IWEF]|^|\[|[A-Z] )(?P<m>\d\d)-?(?P<d>\d\d)`, // klog, logcat, log15
		`^\[[A-Z] (?P<y>\d\d)(?P<m>\d\d)(?P<d>\d\d)`,      // Tornado
	} {
		forms = append(forms, lazyregexp.New(form+`[T ,:_|-]+$`))
	}
	return forms
}()

// timeOfDayPattern matches a time of day, and what may follow it: a fraction, AM or PM, a zone. yearPattern matches the year after
// that, optionally preceded by a zone that timeOfDayPattern does not match, or followed by an offset.
var timeOfDayPattern = lazyregexp.New(`^(\d\d?):(\d\d)(?::(\d\d)(?:[.,](\d{1,9})\d*)?)?(?: ?([AP]M)\b)?(?: ?(Z|UTC|GMT|[+-]\d\d:?\d\d)\b)?`)

var yearPattern = lazyregexp.New(`^(?: [A-Z]{3,5}| ([+-]\d\d))? ((?:19|20)\d\d)\b(\]?)(?: ([+-]\d{4})\b)?`)

func (p *timestampParser) fallbackTime() time.Time {
	p.lastFallback = p.modTime()
	return p.lastFallback
}

// read returns the time in a line, or the zero time if it has none. A time of day without a date is accepted only if allowNoDate is
// set.
func (p *timestampParser) read(line []byte, allowNoDate bool) time.Time {
	at := findTimeOfDay(line[:min(len(line), maxHeadBytes)])
	if at < 0 {
		return time.Time{}
	}
	if p.datePrefix != string(line[:at]) {
		p.datePrefix = string(line[:at])
		p.date = readDate(p.datePrefix)
		p.hasWeekday = p.date.year == 0 && weekdayPattern.Match(line[:at])
	}
	c := timeOfDayPattern.FindStringSubmatch(unsafeString(line[at:min(len(line), at+48)]))
	if c == nil {
		return time.Time{}
	}
	if p.date.day == 0 && (!allowNoDate || strings.ContainsAny(p.datePrefix, "0123456789")) {
		return time.Time{}
	}
	d, hour := p.date, atoi(c[1])
	if c[5] != "" {
		hour = hour%12 + 12*strings.Count(c[5], "P")
	}
	zoneText := c[6]
	after := line[at+len(c[0]):]
	yearMayFollow := p.hasWeekday || zoneText != ""
	if d.year == 0 && (yearMayFollow || bytes.IndexByte(after[:min(len(after), 12)], ']') >= 0) {
		// Elsewhere four digits may begin the message.
		if y := yearPattern.FindStringSubmatch(unsafeString(after[:min(len(after), 24)])); y != nil && (yearMayFollow || y[3] != "") {
			d.year, zoneText = atoi(y[2]), cmp.Or(zoneText, y[1], y[4])
		}
	}
	if hour > 23 || atoi(c[2]) > 59 || atoi(c[3]) > 60 {
		return time.Time{}
	}
	zone := zoneOf(zoneText)
	timeIn := func(d date, zone *time.Location) time.Time {
		return time.Date(d.year, time.Month(d.month), d.day, hour, atoi(c[2]), atoi(c[3]), atoi((c[4] + "000000000")[:9]), zone)
	}
	abbreviation := leadingZoneName(after)
	timeOn := func(d date) time.Time {
		t := timeIn(d, zone)
		if zoneText == "" && abbreviation != "" {
			if named := zoneNamed(abbreviation, t); named != nil {
				return timeIn(d, named)
			}
		}
		return t
	}
	if d.year != 0 && d.day != 0 {
		return timeOn(d)
	}
	modTime := p.modTime().In(zone)
	earlier, slack := date{modTime.Year() - 1, d.month, d.day}, zoneSlack
	d.year = modTime.Year()
	if d.day == 0 {
		d.month, d.day = int(modTime.Month()), modTime.Day()
		earlier, slack = date{d.year, d.month, d.day - 1}, time.Minute
	}
	if timeOn(d).After(modTime.Add(slack)) {
		return timeOn(earlier)
	}
	return timeOn(d)
}

// findTimeOfDay returns the offset of the first time of day, or -1. In 2026:13:55:36 it is after the year.
func findTimeOfDay(b []byte) int {
	for i := 0; i < len(b); i++ {
		n := countLeadingDigits(b[i:])
		address := i > 0 && b[i-1] == '.' // 10.0.0.1:80
		mayBeHour := 0 < n && n <= 2 && !address
		hasMinutes := mayBeHour && hasPrefix(b[i+n:], ":") && countLeadingDigits(b[i+n+1:]) == 2
		if hasMinutes && !bytes.HasSuffix(b[:i], []byte("::")) {
			return i
		}
		i += n
	}
	return -1
}

func readDate(text string) date {
	for _, form := range datePatterns {
		parts := form.FindStringSubmatch(text)
		if parts == nil {
			continue
		}
		month := parts[form.SubexpIndex("m")]
		d := date{month: atoi(month), day: atoi(parts[form.SubexpIndex("d")])}
		if !jsonline.IsDigit(month[0]) {
			d.month = strings.Index(months, month)/3 + 1
		}
		if i := form.SubexpIndex("y"); i >= 0 && parts[i] != "" {
			d.year = atoi(parts[i])
			if len(parts[i]) == 2 {
				d.year += 2000
			}
		}
		validMonth := 1 <= d.month && d.month <= 12
		validDay := 1 <= d.day && d.day <= 31
		if validMonth && validDay {
			return d
		}
	}
	return date{}
}

func zoneOf(text string) *time.Location {
	switch text {
	case "":
		return time.Local
	case "Z", "UTC", "GMT":
		return time.UTC
	}
	offset := 3600*atoi(text[1:3]) + 60*atoi(strings.TrimPrefix(text[3:], ":"))
	if text[0] == '-' {
		offset = -offset
	}
	return time.FixedZone("", offset)
}

// atoi parses digits. It returns 0 for "".
func atoi(text string) (n int) {
	if text != "" {
		n, _ = strconv.Atoi(text) // a regular expression has checked it
	}
	return n
}

// localLayouts are the layouts without a zone, or with names of days and months. A fraction is accepted after any seconds,
// also after a comma.
var localLayouts = []string{
	"2006-01-02T15:04:05",
	"2006-01-02 15:04:05", // Python's asctime
	"2006/01/02 15:04:05", // Go's log
	time.RFC1123Z,
	time.RFC1123,
	time.UnixDate,
	time.ANSIC,
}

// parseTime reads a time from the text or the number of a JSON field.
func parseTime(s string) (time.Time, bool) {
	if t, ok := textline.ParseTime(jsonline.UnsafeBytes(s)); ok {
		return t.UTC(), true
	}
	if t, ok := parseEpoch(s); ok || len(s) > 64 {
		return t, ok
	}
	for _, layout := range localLayouts {
		if t, err := time.ParseInLocation(layout, s, time.Local); err == nil {
			if name, offset := t.Zone(); offset == 0 { // package time gives that offset to a name that is not local
				t = t.Add(-time.Duration(zoneOffsetHours[name]) * time.Hour)
			}
			return t, true
		}
	}
	return parseTimeWithZoneName(s)
}

// parseEpoch parses seconds, milliseconds, microseconds or nanoseconds since 1970, distinguished by their number of digits.
// It keeps every digit. It rejects a time before 1973: such a number is probably not a timestamp.
func parseEpoch(s string) (time.Time, bool) {
	if strings.ContainsAny(s, "eE") && strings.Trim(s, "0123456789.eE+") == "" {
		f, _ := strconv.ParseFloat(s, 64)
		s = strconv.FormatFloat(f, 'f', -1, 64)
	}
	whole, fraction, _ := strings.Cut(s, ".")
	places := 9 // from the unit to nanoseconds
	for n := len(whole); n > 11 && places > 0; n -= 3 {
		places -= 3
	}
	text := whole + (fraction + "000000000")[:places]
	nanos, err := strconv.ParseInt(text, 10, 64)
	return time.Unix(0, nanos).UTC(), err == nil && countLeadingDigits(jsonline.UnsafeBytes(text)) == len(text) && nanos >= 1e17
}

// zoneOffsetHours are the offsets of common unambiguous abbreviations. CST, PST, IST and BST are ambiguous.
var zoneOffsetHours = map[string]int{"CET": 1, "CEST": 2, "EET": 2, "EEST": 3, "JST": 9, "KST": 9, "AEST": 10, "AEDT": 11}

// zoneNamed returns the zone that an abbreviation means around a local time, or nil. The local zone's own abbreviations
// distinguish the two occurrences of the hour that repeats when daylight saving time ends.
func zoneNamed(name string, local time.Time) *time.Location {
	for _, shift := range [...]time.Duration{0, -3 * time.Hour, 3 * time.Hour} {
		if own, offset := local.Add(shift).Zone(); own == name {
			return time.FixedZone("", offset)
		}
	}
	if hours, ok := zoneOffsetHours[name]; ok {
		return time.FixedZone("", hours*3600)
	}
	return nil
}

// leadingZoneName returns the word that follows a time of day, if it can be a zone's abbreviation.
func leadingZoneName(after []byte) string {
	word := trimIndent(after)
	word = word[:nameLen(word)]
	if !isUpper(word) || levelByWord(word) != 0 {
		return ""
	}
	return unsafeString(word)
}

// parseTimeWithZoneName reads "2025-10-26 02:10:00.000 CEST".
func parseTimeWithZoneName(s string) (time.Time, bool) {
	space := strings.LastIndexByte(s, ' ')
	clock, name := s[:max(0, space)], s[space+1:]
	local, err := time.ParseInLocation(time.DateTime, clock, time.Local)
	zone := zoneNamed(name, local)
	if err != nil || zone == nil {
		return time.Time{}, false
	}
	t, err := time.ParseInLocation(time.DateTime, clock, zone)
	return t, err == nil
}
