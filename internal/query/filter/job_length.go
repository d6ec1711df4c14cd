package filter

import (
	"bytes"
	"slices"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// JobLength is the key of the job's duration in its end record. Programs also use this key for their own durations.
const JobLength = "duration_ms"

const jobEndNote = `a job's end record matches: its "` + JobLength + `" is the job's length; --filter 'logger!=logbraid' leaves it out`

// IsJobEnd reports whether a line is the record with which logbraid ends a job.
func IsJobEnd(line []byte) bool {
	head, ok := jsonline.ScanHead(line)
	if !ok || string(head.Logger) != wire.OwnLogger {
		return false
	}
	msg := bytes.Trim(jsonline.Lookup(line, "msg"), `"`)
	return string(msg) == wire.MsgJobEnded || string(msg) == wire.MsgJobDied
}

// JobLengthFields returns [JobLength] and the fields that x computes from it. x may be nil.
func (x *Extraction) JobLengthFields() []string {
	fields := []string{JobLength}
	if x == nil {
		return fields
	}
	for _, c := range x.computations {
		for i := range c.inputs {
			if slices.Contains(fields, c.inputs[i].key) {
				fields = append(fields, c.name)
				break
			}
		}
	}
	return fields
}

// comparesJobLength reports whether a condition of f reads the job's length in an end record.
func (f Filter) comparesJobLength() bool {
	fields := f.Extract.JobLengthFields()
	return slices.ContainsFunc(f.Expr.Fields(), func(key string) bool { return slices.Contains(fields, key) })
}
