package aggregate

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/filter"
)

// A Top keeps the records with the largest or smallest values of a number, or of time. It holds at most twice the limit.
// Among equal values the one added first wins.
type Top struct {
	term
	sign  int // -1 for largest first
	limit int

	kept    []rankedRecord
	full    bool // kept[:limit] is sorted, so a value that does not beat its last can be skipped
	tally   tally
	scratch []byte

	jobEnds *Top // ranks job end records separately; nil unless the field is the job's duration
}

const jobDurationNote = `left out the "` + filter.JobDurationKey + `" of job end records, which is the job's length; --logger logbraid selects them`

type rankedRecord struct {
	value
	line []byte
}

// NewTop returns a Top that ranks by FIELD or number(FIELD).
func NewTop(field string, limit int, smallest bool) (*Top, error) {
	by, err := parseTerm(field)
	by.numeric = true
	t := &Top{term: by, sign: -1, limit: limit}
	if smallest {
		t.sign = 1
	}
	return t, err
}

// SeparateJobDuration declares the computed fields. Call it before Add, with nil if there are none.
func (t *Top) SeparateJobDuration(x *filter.DerivedFields) {
	if slices.Contains(x.JobDurationFields(), t.field) {
		t.jobEnds = &Top{term: t.term, sign: t.sign, limit: t.limit}
	}
}

// Add ranks a record. It does not keep line.
func (t *Top) Add(line []byte) {
	if t.jobEnds != nil && filter.IsJobEnd(line) {
		t.jobEnds.Add(line)
		return
	}
	t.scratch = t.scratch[:0]
	v := parseValue(t.read(jsonline.Lookup(line, t.field), &t.scratch))
	t.tally.add(&v)
	if !v.isNumber && t.field != "time" {
		return
	}
	if t.full && t.compare(rankedRecord{value: v}, t.kept[t.limit-1]) >= 0 {
		return
	}
	v.raw = bytes.Clone(v.raw)
	t.kept = append(t.kept, rankedRecord{v, bytes.Clone(line)})
	if len(t.kept)/2 >= t.limit {
		t.trim()
	}
}

func (t *Top) compare(a, b rankedRecord) int {
	if order := cmp.Compare(a.number, b.number); order != 0 || bytes.Equal(a.raw, b.raw) {
		return t.sign * order
	}
	return t.sign * compareValues(a.raw, b.raw)
}

func (t *Top) trim() {
	slices.SortStableFunc(t.kept, t.compare)
	t.kept = slices.Delete(t.kept, min(t.limit, len(t.kept)), len(t.kept))
	t.full = len(t.kept) == t.limit
}

// sawField reports whether a record had the field. t may be nil.
func (t *Top) sawField() bool { return t != nil && t.tally.numbers+t.tally.nonNumbers > 0 }

// Result returns the records in order, the number ranked, and notes on what was left out. Job durations are ranked only if no
// other record has the field.
func (t *Top) Result() (lines [][]byte, ranked uint64, notes []string) {
	if t.jobEnds.sawField() {
		if !t.sawField() {
			return t.jobEnds.Result()
		}
		notes = []string{jobDurationNote}
	}
	t.trim()
	for _, r := range t.kept {
		lines = append(lines, r.line)
	}
	if t.field == "time" {
		return lines, t.tally.nonNumbers, nil
	}
	return lines, t.tally.numbers, append(notes, t.tally.notes(&t.term)...)
}

// MissingFields returns the field if no record had it.
func (t *Top) MissingFields() []string {
	if t.sawField() || t.jobEnds.sawField() {
		return nil
	}
	return []string{t.field}
}
