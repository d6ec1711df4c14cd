package overview

import (
	"bytes"
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/codec/outcome"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/pkg/record"
)

// A RecordContext is a record, marked by Match, and the records around it.
type RecordContext struct {
	Records []reader.Result
	Process *Process // the record's process, if Records has those of other processes too; otherwise nil
}

// ReadRecordContext calls show for each record that ReadContext finds.
func ReadRecordContext(ctx context.Context, log *reader.Log, ref reader.Ref, n int, show func(reader.Result) error) error {
	c, err := ReadContext(ctx, log, ref, n)
	for i := 0; err == nil && i < len(c.Records); i++ {
		err = show(c.Records[i])
	}
	return err
}

// ReadContext returns a record and n records of its run on each side. The record of a worker's death is not part of
// the dead run, so its context is the last 2n records of the dead run instead. The same applies to the death of a job, and
// to the death or task of one of the processes that share a run.
func ReadContext(ctx context.Context, log *reader.Log, ref reader.Ref, n int) (RecordContext, error) {
	return readContext(ctx, log, ref, n, nil)
}

// ReadExampleContext is ReadContext for a group's example, whose text tells it from other records of the same time.
func ReadExampleContext(ctx context.Context, log *reader.Log, g *groups.Group, n int) (RecordContext, error) {
	example := g.RefreshExample()
	return readContext(ctx, log, g.ExampleRef(), n, func(line []byte) bool { return g.FormatExample(line) == example })
}

// readContext uses accept, which may be nil, to find a record that lacks a run or seq.
func readContext(ctx context.Context, log *reader.Log, ref reader.Ref, n int, accept func([]byte) bool) (RecordContext, error) {
	if ref.Run == "" || ref.Seq == 0 {
		found, err := log.AroundUnnumbered(ctx, ref, n, accept)
		return RecordContext{Records: found}, err
	}
	var found []reader.Result
	err := log.Around(ctx, ref, n, func(f reader.Result) error {
		f.Line = slices.Clone(f.Line)
		found = append(found, f)
		return nil
	})
	i := slices.IndexFunc(found, func(f reader.Result) bool { return f.Match })
	if err != nil || i < 0 {
		return RecordContext{Records: found}, err
	}
	last, err := recordsBeforeEnding(ctx, log, found[:i+1+distanceToExit(found[i:])], 2*n)
	if err != nil || last != nil {
		return RecordContext{Records: last}, err
	}
	return RecordContext{Records: found, Process: processAmongOthers(found[i], found)}, nil
}

// distanceToExit returns how many records after a printed crash, which is own[0], a wrapper has logged its Go worker's
// exit. Only that record names the worker's run and task. The result is 0 for anything else.
func distanceToExit(own []reader.Result) int {
	crash, _ := record.Parse(own[0].Line)
	if crash.Level < record.Fatal || crash.Logger != "stderr" {
		return 0
	}
	return max(0, slices.IndexFunc(own, func(f reader.Result) bool {
		end := endingOf(f.Line)
		return end.Scope == outcome.Worker && end.Run != crash.Run
	}))
}

// recordsBeforeEnding returns the last n records of the run, job or process that has ended, followed by the ending.
// own holds the ending, after the preceding records of its own run. The result is nil if those are the right context.
func recordsBeforeEnding(ctx context.Context, log *reader.Log, own []reader.Result, n int) ([]reader.Result, error) {
	line := own[len(own)-1].Line
	r, _ := record.Parse(line)
	var dead filter.Filter
	switch end := endingOf(line); {
	case end.Scope == outcome.Job:
		dead.CustomMatch = func(line []byte) bool {
			tail, _ := jsonline.ScanTrailer(line)
			return string(wire.JobOf(tail.Run)) == end.Job && string(tail.App) != wire.OwnLogger
		}
	case end.Run != "" && end.Run != r.Run:
		dead.Run = end.Run
	case isContainerDeath(&r): // the wrapper was killed too, so the record cannot name a Go worker's run
		dead.Apps, dead.Workers = []string{r.App}, []string{r.Worker}
		dead.Until = r.Time
	case end.Scope == outcome.Child, end.Scope == outcome.Task:
		dead = processHistoryFilter(&r)
	default:
		return nil, nil
	}
	var last []reader.Result
	err := log.Read(ctx, reader.Request{Filter: dead, Last: n}, func(f reader.Result) error {
		f.Line = slices.Clone(f.Line)
		f.Match = false
		last = append(last, f)
		return nil
	})
	if dead.Run != "" && r.Logger == wire.CommandLogger { // the run of "logbraid exec" has what the worker printed
		last = append(last, own[:len(own)-1]...)
		slices.SortStableFunc(last, compareTimes)
	}
	return append(last, reader.Result{Line: line, Match: own[len(own)-1].Match}), err
}

// isContainerDeath reports whether a record is about the death of a container's first process.
func isContainerDeath(r *record.Record) bool {
	isDeath := r.Logger == wire.OwnLogger && (r.Msg == wire.MsgWorkerDied || r.Msg == wire.MsgOutputMissing)
	return isDeath && max(groups.IntField(r, "pid"), groups.IntField(r, "relay_pid")) == 1
}

func compareTimes(a, b reader.Result) int {
	headA, _ := jsonline.ScanHead(a.Line)
	headB, _ := jsonline.ScanHead(b.Line)
	return bytes.Compare(headA.Time, headB.Time)
}

// processHistoryFilter selects the records before r that have its run and pid. A Go process has a separate run, so for a task it
// also selects what the worker's other runs logged while the task was open.
func processHistoryFilter(r *record.Record) filter.Filter {
	pid := []byte(`,"pid":` + strconv.Itoa(groups.IntField(r, "pid")) + ",")
	began := r.Time.Add(-time.Duration(groups.IntField(r, wire.TaskAgeKey)+1) * time.Millisecond)
	return filter.Filter{CustomMatch: func(line []byte) bool {
		tail, _ := jsonline.ScanTrailer(line)
		if string(tail.Run) == r.Run {
			return tail.Seq < r.Seq && bytes.Contains(line, pid)
		}
		sameWorker := string(tail.App) == r.App && string(tail.Worker) == r.Worker
		if !sameWorker || string(wire.JobOf(tail.Run)) != wire.JobOf(r.Run) {
			return false
		}
		head, _ := jsonline.ScanHead(line)
		at, _ := time.Parse(time.RFC3339Nano, string(head.Time))
		return at.After(began) && at.Before(r.Time)
	}}
}
