package parse

import (
	"bytes"
	"cmp"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/pkg/record"
)

// The formats here are parsed only by a FileParser. In a running program's output they would change the stored records.

var fileOnlyFormats = []Format{
	{Name: "HDFS", Shape: "000000 000000 # & $"},
	{Name: "logcat", Shape: "00-00 00:00:00.# # # @ $"},
	{Name: "logcat -v time", Shape: "00-00 00:00:00.# @/$"},
}

// readFileLineHead is readHead for a line of a file.
func readFileLineHead(line []byte) head {
	text := withoutLeadingControls(line)
	if n := countLeadingDigits(text); n == 2 || n == 6 {
		for i := range fileOnlyFormats {
			if level, logger, ok := fileOnlyFormats[i].match(text); ok {
				return head{level: level, logger: logger, matchedShape: true}
			}
		}
	}
	return readHead(line)
}

// yearFirstPatterns match heads whose date begins with a two-digit year. Spark's date is distinguished from one that begins
// with the day or the month only by the rest of the head: a Log4j level, then a class.
var yearFirstPatterns = []lazyregexp.Regexp{
	lazyregexp.New(`^(\d\d)(\d\d)(\d\d) (\d\d)(\d\d)(\d\d) +\d+ +[A-Z]+ `), // HDFS
	lazyregexp.New(`^(\d\d)/(\d\d)/(\d\d) (\d\d):(\d\d):(\d\d) (?:TRACE|DEBUG|INFO|WARN|ERROR|FATAL) +(?:[\w$]+\.)*[A-Z][\w$]*: `),
}

// readYearFirst returns the time of a line that matches one of yearFirstPatterns. It reports false for any other line.
func (p *timestampParser) readYearFirst(line []byte) (time.Time, bool) {
	if n := countLeadingDigits(line); n != 6 && (n != 2 || !hasPrefix(line[n:], "/")) {
		return time.Time{}, false
	}
	for _, form := range yearFirstPatterns {
		if parts := form.FindStringSubmatch(unsafeString(line[:min(len(line), maxHeadBytes)])); parts != nil {
			t, err := time.ParseInLocation("060102150405", strings.Join(parts[1:], ""), time.Local)
			return t, err == nil && t.Before(p.modTime().Add(zoneSlack))
		}
	}
	return time.Time{}, false
}

// fillFromOTel fills the empty slots from an OpenTelemetry log record. The keys that it reads are also kept as fields.
func (o *object) fillFromOTel(raw []byte) {
	var byName, byNumber record.Level
	var body []byte
	var at time.Time
	isOTel := false
	jsonline.ScanObject(raw, func(key, value []byte) {
		switch string(key) {
		case "severityText", "severity_text", "SeverityText":
			byName, isOTel = levelByWord(jsonline.Unquote(value)), true
		case "severityNumber", "severity_number", "SeverityNumber":
			isOTel = true
			if n, _ := parseUint(jsonline.Unquote(value)); 1 <= n && n <= 24 { // four numbers for each level
				byNumber = record.Trace + record.Level((n-1)/4)
			}
		case "timeUnixNano", "time_unix_nano":
			isOTel = true
			if t, ok := timeOf(value); ok {
				at = t
			}
		case "body", "Body":
			body = member(value, "stringValue")
			if value[0] == '"' {
				body = jsonline.Unquote(value)
			}
		}
	})
	o.level = cmp.Or(o.level, byName, byNumber)
	if o.msg == nil && isOTel {
		o.msg = body
	}
	if !o.hasTime && !at.IsZero() {
		o.time, o.hasTime = at, true
	}
}

// appendWithParsedFields appends object, extended by the members that only the parser found in it: the level, and the logger, error,
// stack and caller if they are under other keys. parsed is the parser's record.
func appendWithParsedFields(dst, object, parsed []byte) []byte {
	dst = append(dst, object[:bytes.LastIndexByte(object, '}')]...)
	jsonline.ScanObject(parsed, func(key, value []byte) {
		switch name := unsafeString(key); name {
		case "level", "logger", "error", "stack", "caller":
			if jsonline.Lookup(object, name) == nil {
				dst = append(append(jsonline.AppendQuoted(append(dst, ','), key), ':'), value...)
			}
		}
	})
	return append(dst, '}')
}
