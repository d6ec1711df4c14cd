package aggregate

import (
	"bytes"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/units"
	"github.com/logbraid/logbraid/internal/query/filter"
)

// A batch is some lines of the log, and what an extractor found in them.
type batch struct {
	text []byte

	keys    []byte  // for each record that matches: its keys as JSON with a tab behind each, then a newline
	values  []value // for each such record: the query's arguments
	invalid int     // lines that are not JSON
}

// An extractor does the costly part of a query: filtering and parsing.
type extractor struct {
	*Query
	matcher *filter.Matcher
	picker  *jsonline.Picker

	from, to, bucket []byte // the last interval of time: its ends as they would stand in a line, and its key
}

func (e *extractor) extract(b *batch) {
	keys, values, invalid := b.keys[:0], b.values[:0], 0
	for line := range bytes.Lines(b.text) {
		if line = line[:len(line)-1]; !e.matcher.Match(line) {
			continue
		}
		if !e.picker.Pick(line) {
			invalid++
			continue
		}
		if e.every > 0 {
			e.picker.Values[0] = e.bucketOf(line[len(jsonline.HeadOpen):][:jsonline.TimeLen])
		}
		for _, raw := range e.picker.Values[:e.keys] {
			keys = append(appendNormal(keys, raw), '\t')
		}
		keys = append(keys, '\n')
		for _, raw := range e.picker.Values[e.keys:] {
			values = append(values, parseValue(raw))
		}
	}
	b.keys, b.values, b.invalid = keys, values, invalid
}

// bucketOf returns the start of the interval that a time is in. Intervals count from 1970 in UTC; weeks begin on Monday.
func (e *extractor) bucketOf(stamp []byte) []byte {
	if bytes.Compare(stamp, e.from) >= 0 && bytes.Compare(stamp, e.to) < 0 {
		return e.bucket
	}
	t, err := time.Parse(time.RFC3339Nano, string(stamp))
	if err != nil {
		return nil
	}
	var shift time.Duration // Truncate counts from a Monday in the year 1
	if epoch := time.Unix(0, 0); e.every%(7*units.Day) != 0 {
		shift = epoch.Sub(epoch.Truncate(e.every))
	}
	t = t.Add(-shift).Truncate(e.every).Add(shift)
	layout := `"2006-01-02T15:04:05Z"`
	if e.every%time.Second != 0 {
		layout = `"2006-01-02T15:04:05.000Z"`
	}
	e.from, e.to = t.AppendFormat(e.from[:0], jsonline.TimeLayout), t.Add(e.every).AppendFormat(e.to[:0], jsonline.TimeLayout)
	e.bucket = t.AppendFormat(e.bucket[:0], layout)
	return e.bucket
}
