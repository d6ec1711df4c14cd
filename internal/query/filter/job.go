package filter

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/logbraid/logbraid/internal/codec/outcome"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// A JobResolver returns the ID of a record's job, or "". That is the value of [wire.JobField]. It must be safe for concurrent use.
type JobResolver func(line []byte) string

// A TrailerJobResolver returns the job in which a record's run began. Run and Seq are zero if the record has no trailer. origin may
// alias the trailer, and must not be modified.
//
// After a collector's restart, runs of several origins may log in one job. For their records sharedJob is that job, and otherwise "".
type TrailerJobResolver func(jsonline.Trailer) (origin []byte, sharedJob string)

// AppendWithJob appends line to dst, adding the job field if the record has a job.
func (jobOf JobResolver) AppendWithJob(dst, line []byte) []byte {
	job := jobOf(line)
	tail, ok := jsonline.ScanTrailer(line)
	if !ok || job == "" {
		return append(dst, line...)
	}
	dst = append(append(dst, line[:tail.Start]...), `,"`+wire.JobField+`":`...)
	return append(jsonline.AppendString(dst, job), line[tail.Start:]...)
}

// OutputsJob reports whether the job field is part of the result; see [Filter.WithOutputFields].
func (f Filter) OutputsJob() bool { return slices.Contains(f.outputFields, wire.JobField) }

// UsesJob reports whether f needs its JobOf.
func (f Filter) UsesJob() bool { return f.namesField(wire.JobField) }

// UsesSeq reports whether f's matches or output fields may depend on the seq of a record.
func (f Filter) UsesSeq() bool {
	return f.namesField("seq") || len(f.Derived.computedFrom("seq")) > 1
}

func (f Filter) namesField(key string) bool {
	return slices.Contains(slices.Concat(f.Expr.Fields(), f.outputFields, f.RelatedFields), key)
}

// RequiredJob returns the value that the job field must equal for e to hold, or "". e may be nil.
func (e *Expr) RequiredJob() (job string) {
	switch {
	case e == nil:
	case e.op == exprAnd:
		for _, sub := range e.subs {
			job = cmp.Or(job, sub.RequiredJob())
		}
	case e.op == exprField && e.field.key == wire.JobField && !e.field.negated:
		if c := e.field; len(c.values) == 1 && c.values[0].op == "=" && c.globs == nil {
			return c.values[0].text
		}
	}
	return job
}

// lookup returns the JSON of a stored or derived field, valid until the next call.
func (m *Matcher) lookup(line []byte, key string) []byte {
	if m.filter.JobOf != nil && key == wire.JobField {
		if job := m.filter.JobOf(line); job != "" {
			m.jobJSON = jsonline.AppendString(m.jobJSON[:0], job)
			return m.jobJSON
		}
	}
	return jsonline.Lookup(line, key)
}

// jobNameNotes reports a comparison of the job field with a name that only --job accepts.
func (f Filter) jobNameNotes() []string {
	var conditions []Condition
	f.Expr.walk(func(e *Expr) {
		if e.field != nil {
			conditions = append(conditions, e.field.values...)
		}
	})
	for _, c := range conditions {
		_, err := strconv.ParseUint(c.text, 10, 24) // an ID is longer
		isName := err == nil || c.text == "last" || c.text == "previous"
		if c.key == wire.JobField && isName {
			return []string{misread(fmt.Sprintf("%s is a job's ID, never %q; --job %[2]s selects that job", wire.JobField, c.text))}
		}
	}
	return nil
}

// MarkJobFieldPresent marks the job field as present in the log. It is derived, so Add never finds it in a line.
func (h *Hints) MarkJobFieldPresent() {
	h.fieldChecks = slices.DeleteFunc(h.fieldChecks, func(d fieldCheck) bool { return d.key == wire.JobField })
}

// JobDurationKey is the key of the job's duration in its end record. Programs also use this key for their own durations.
const JobDurationKey = "duration_ms"

// JobEndNote is the warning that a comparison of the duration has matched a job's end record.
const JobEndNote = `a job's end record matches: its "` + JobDurationKey + `" is the job's length; --filter "logger!=logbraid" leaves it out`

// IsJobEnd reports whether a line is the record with which logbraid ends a job.
func IsJobEnd(line []byte) bool { return outcome.OfLine(line).Scope == outcome.Job }

// JobDurationFields returns [JobDurationKey] and the fields that d computes from it. d may be nil.
func (d *DerivedFields) JobDurationFields() []string { return d.computedFrom(JobDurationKey) }

// computedFrom returns key and the fields that d computes from it. d may be nil.
func (d *DerivedFields) computedFrom(key string) []string {
	fields := []string{key}
	if d == nil {
		return fields
	}
	for _, c := range d.computations {
		for i := range c.inputs {
			if slices.Contains(fields, c.inputs[i].key) {
				fields = append(fields, c.name)
				break
			}
		}
	}
	return fields
}

// comparesJobDuration reports whether a condition of f reads the job's duration in an end record.
func (f Filter) comparesJobDuration() bool {
	fields := f.Derived.JobDurationFields()
	return slices.ContainsFunc(f.Expr.Fields(), func(key string) bool { return slices.Contains(fields, key) })
}
