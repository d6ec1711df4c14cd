package overview

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"github.com/logbraid/logbraid/internal/codec/outcome"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/pkg/record"
)

const maxShownPIDLen = 40

// A Process is one of several that share a run, as in a Python pool. It is known only by a record's field "pid", which may be
// the program's own and mean something else. Its records therefore add to a context, and never replace it.
type Process struct {
	target reader.Result
}

// processAmongOthers returns the process of target if one of its neighbours has another pid, and otherwise nil.
func processAmongOthers(target reader.Result, neighbours []reader.Result) *Process {
	pid := pidOf(target.Line)
	hasOtherPID := func(f reader.Result) bool {
		other := pidOf(f.Line)
		return other != nil && !bytes.Equal(other, pid)
	}
	endsWholeRun := endingOf(target.Line).Scope == outcome.Worker
	if pid == nil || endsWholeRun || !slices.ContainsFunc(neighbours, hasOtherPID) {
		return nil
	}
	return &Process{target}
}

// pidOf returns the JSON of a record's pid, or nil if it is missing, null, an object or a list.
func pidOf(line []byte) []byte {
	pid := jsonline.Lookup(line, "pid")
	if len(pid) == 0 || bytes.ContainsAny(pid[:1], "n{[") {
		return nil
	}
	return pid
}

// PID returns the pid for display.
func (p *Process) PID() string {
	return text.Printable(text.Clip(jsonline.Text(pidOf(p.target.Line)), maxShownPIDLen))
}

// ReadHistory returns the last n records that the process logged in its run before the context's record, and then that record.
// Notices name the parts of the log that could not be read.
func (p *Process) ReadHistory(ctx context.Context, log *reader.Log, n int) ([]reader.Result, error) {
	r, _ := record.Parse(p.target.Line)
	// Unlike a CustomMatch, these conditions are applied where a remote log is.
	spec := filter.Spec{Run: r.Run, Where: []string{"pid=" + string(pidOf(p.target.Line)), fmt.Sprint("seq<=", r.Seq)}}
	own, err := spec.Parse(r.Time)
	if err != nil {
		return nil, err
	}
	var history []reader.Result
	err = log.Read(ctx, reader.Request{Filter: own, Last: n + 1}, func(f reader.Result) error {
		if !f.OnFilter { // the filter is not the user's
			f.Line = slices.Clone(f.Line)
			f.Match = bytes.Equal(f.Line, p.target.Line)
			history = append(history, f)
		}
		return nil
	})
	return history, err
}
