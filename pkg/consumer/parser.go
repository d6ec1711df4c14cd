package consumer

import (
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/pkg/record"
)

// A parser returns what [record.Parse] returns, but is faster over consecutive lines: it scans each once, and reuses
// the strings and the second of the previous record. It passes any unusual line to record.Parse.
type parser struct {
	picker     *jsonline.Picker
	last       record.Record
	second     time.Time
	secondText string // second as it is in a line
}

// Indexes of the picker's values.
const (
	msgAt = iota
	errorAt
	stackAt
	callerAt
	foreignAt
	duplicatesAt // from here on the keys of head and trailer, which have a value only if a line has them twice
)

func newParser() *parser {
	return &parser{picker: jsonline.NewBodyPicker(
		"msg", "error", "stack", "caller", "foreign", "time", "level", "logger", "app", "worker", "run", "seq")}
}

func (p *parser) parse(line []byte) (record.Record, error) {
	p.picker.Pick(line)
	return p.parsePicked(line)
}

// parsePicked parses the line that the picker has read last, or a copy of it.
func (p *parser) parsePicked(line []byte) (record.Record, error) {
	values := p.picker.Values
	head, trailer, ok := p.picker.Ends()
	hasDuplicate := slices.ContainsFunc(values[duplicatesAt:], func(v []byte) bool { return v != nil })
	if !ok || hasDuplicate || !p.setTime(head.Time) {
		return record.Parse(line)
	}
	r := &p.last
	r.Level, r.Seq, r.Line = record.Level(head.Level), trailer.Seq, line
	r.Foreign = string(values[foreignAt]) == "true"
	setString(&r.Logger, head.Logger)
	setText(&r.Msg, values[msgAt])
	setText(&r.Error, values[errorAt])
	setText(&r.Stack, values[stackAt])
	setText(&r.Caller, values[callerAt])
	setString(&r.App, trailer.App)
	setString(&r.Worker, trailer.Worker)
	setString(&r.Run, trailer.Run)
	return *r, nil
}

// setTime reports whether text is a time in [jsonline.TimeLayout], and makes it the record's.
func (p *parser) setTime(text []byte) bool {
	const layout = "2006-01-02T15:04:05."
	if string(text[:len(layout)]) != p.secondText {
		secondText := string(text[:len(layout)])
		second, err := time.Parse(layout, secondText)
		if err != nil {
			return false
		}
		p.second, p.secondText = second, secondText
	}
	var fraction time.Duration
	for _, c := range text[len(layout) : len(text)-1] {
		if !jsonline.IsDigit(c) {
			return false
		}
		fraction = fraction*10 + time.Duration(c-'0')
	}
	p.last.Time = p.second.Add(fraction)
	return true
}

// setText sets s to [jsonline.Text] of a value.
func setText(s *string, value []byte) {
	if value == nil && *s == "" {
		return
	}
	if len(value) > 0 && value[0] == '"' {
		value = jsonline.Unescape(value[1 : len(value)-1])
	}
	setString(s, value)
}

// setString allocates only if the text has changed.
func setString(s *string, text []byte) {
	if *s != string(text) {
		*s = string(text)
	}
}
