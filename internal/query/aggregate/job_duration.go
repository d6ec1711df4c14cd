package aggregate

import (
	"bytes"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/query/filter"
)

const jobDurationNote = `left out the "` + filter.JobDurationKey + `" of job end records, which is the job's length; --logger logbraid selects them`

// heldJobEnds keeps a job's duration separate from the program's own values under the same key. Whether a query has both is known
// only after the last record, so the end records are held back until then. Each job has only one end record.
type heldJobEnds struct {
	termIndexes  []int // indexes of the query's terms that read the duration
	counterIndex int   // index of the hidden function that counts the key's values
	held         []heldRecord
}

type heldRecord struct {
	key    string
	values []value
}

// separateJobDuration returns nil if the query reads none of the fields. Otherwise it adds the counter to the query.
func (q *Query) separateJobDuration(fields []string) *heldJobEnds {
	ends := &heldJobEnds{counterIndex: len(q.funcs)}
	reads := func(t term) bool { return slices.Contains(fields, t.field) }
	if !slices.ContainsFunc(q.terms, reads) {
		return nil
	}
	// The caller's copy of the query shares these.
	q.funcs, q.columns, q.terms, q.fields = slices.Clone(q.funcs), slices.Clone(q.columns), slices.Clone(q.terms), slices.Clone(q.fields)
	const column = "count(" + filter.JobDurationKey + ")"
	counter, _ := q.parseFunction(column) // it is valid
	q.addFunction(column, counter)
	for i, t := range q.terms {
		if reads(t) {
			ends.termIndexes = append(ends.termIndexes, i)
		}
	}
	return ends
}

// hold keeps a copy of a batch's end record.
func (e *heldJobEnds) hold(key []byte, values []value) {
	values = slices.Clone(values)
	for i, v := range values {
		if v.stamp != nil {
			values[i].raw, values[i].stamp = bytes.Clone(v.raw), new(*v.stamp)
		}
	}
	e.held = append(e.held, heldRecord{string(key), values})
}

// addJobEnds adds the end records to their groups. If any selected record has the key from the program, they count
// as records without it.
func (g *groups) addJobEnds() (notes []string, err error) {
	if g.jobEnds == nil || len(g.jobEnds.held) == 0 {
		return nil, nil
	}
	mixed := false
	for _, group := range g.byKey {
		mixed = mixed || group[g.jobEnds.counterIndex].(*count).n > 0
	}
	for _, r := range g.jobEnds.held {
		if mixed {
			r.key, notes = g.keyWithoutJobDuration(r.key), []string{jobDurationNote}
			for _, term := range g.jobEnds.termIndexes {
				if term >= g.numKeys {
					r.values[term-g.numKeys] = value{}
				}
			}
		}
		g.addRecord(g.ensureGroup([]byte(r.key)), r.values)
	}
	return notes, g.checkLimits()
}

// keyWithoutJobDuration returns the key that a record would have without the field.
func (g *groups) keyWithoutJobDuration(key string) string {
	cells := strings.Split(key, "\t")
	for _, term := range g.jobEnds.termIndexes {
		if term < g.numKeys {
			cells[term] = null
		}
	}
	return strings.Join(cells, "\t")
}
