package consumer

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/logbraid/logbraid/internal/base/english"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/pkg/record"
)

// While a durable consumer reads one job, its cursor passes the records of others. If a later start selects those, it
// gets gaps for them.

// reportSkipped yields a gap for each run that has matching, unread records of the new selection before the cursor.
func (d *dirReader) reportSkipped(ctx context.Context, log *reader.Log, out deliverFunc) error {
	ids, err := d.addedJobs(ctx, log)
	if err != nil {
		return err
	}
	for _, id := range ids {
		gaps, err := d.findSkipped(ctx, log, id)
		if err != nil {
			return err
		}
		for _, g := range gaps {
			pastGap := checkpointStep{to: d.checkpoint.Cursor, run: g.Run, seq: g.Last}
			if g.Missed > 0 {
				g.Err = fmt.Errorf("%s of %s/%s (job %s) %s skipped while durable consumer %q read another job: "+
					"use a name for each job", english.Count(g.Missed, "record", "records"), g.App, g.Worker, id,
					english.Plural(g.Missed, "was", "were"), d.cfg.Durable)
				err = out(record.Record{}, g)
			}
			if err := errors.Join(err, d.checkpoint.advance(pastGap)); err != nil {
				return err
			}
		}
	}
	return nil
}

// addedJobs returns the selected job. If all are selected, it returns those that overlap the checkpoint's job.
func (d *dirReader) addedJobs(ctx context.Context, log *reader.Log) (ids []string, _ error) {
	if d.job.ID != "" {
		return []string{d.job.ID}, nil
	}
	all, err := log.Jobs(ctx, nil)
	i := slices.IndexFunc(all, func(j reader.Job) bool { return j.ID == d.checkpoint.Job.ID })
	if i < 0 {
		return nil, err
	}
	for k, j := range all {
		if k != i && !j.Ended.Before(all[i].Started) && !j.Started.After(all[i].Ended) {
			ids = append(ids, j.ID)
		}
	}
	return ids, nil
}

// findSkipped returns, by run, the job's unread records before the cursor. Missed counts those that match.
func (d *dirReader) findSkipped(ctx context.Context, log *reader.Log, job string) ([]*Gap, error) {
	next, err := d.nextOfJob(ctx, log, job)
	if err != nil {
		return nil, err
	}
	gaps, err := d.unreadBefore(ctx, log, job, next)
	if err != nil || next.HeadHash != 0 {
		return gaps, err
	}
	// That has read to the end of the log, where the job may have added records meanwhile.
	next, err = d.nextOfJob(ctx, log, job)
	if err != nil || next.HeadHash == 0 {
		return gaps, err
	}
	return d.unreadBefore(ctx, log, job, next)
}

// nextOfJob returns the cursor of the job's first record after the checkpoint; zero if there is none.
func (d *dirReader) nextOfJob(ctx context.Context, log *reader.Log, job string) (next reader.Cursor, _ error) {
	req := reader.Request{
		Selection:   reader.Selection{Job: job},
		ReadOptions: reader.ReadOptions{From: d.checkpoint.Cursor},
	}
	err := readWhile(ctx, log, req, func(found reader.Result) bool {
		next = found.Cursor
		return false
	})
	return next, err
}

func (d *dirReader) unreadBefore(ctx context.Context, log *reader.Log, job string, end reader.Cursor) (gaps []*Gap, _ error) {
	byRun := map[string]*Gap{}
	err := readWhile(ctx, log, reader.Request{Selection: reader.Selection{Job: job}}, func(found reader.Result) bool {
		if found.Cursor == end {
			return false
		}
		tail, _ := jsonline.ScanTrailer(found.Line)
		if known := d.checkpoint.Runs[string(tail.Run)]; known != nil && tail.Seq <= known.Seq {
			return true
		}
		g := byRun[string(tail.Run)]
		if g == nil {
			id := record.Identity{App: string(tail.App), Worker: string(tail.Worker), Run: string(tail.Run)}
			g = &Gap{Identity: id, First: tail.Seq}
			byRun[g.Run] = g
			gaps = append(gaps, g)
		}
		g.Last = tail.Seq
		if d.matcher.Match(found.Line) {
			g.Missed++
		}
		return true
	})
	return gaps, err
}

// readWhile passes committed records to more until that returns false. It ignores notes.
func readWhile(ctx context.Context, log *reader.Log, req reader.Request, more func(reader.Result) bool) error {
	req.Committed = true
	err := log.Read(ctx, req, func(found reader.Result) error {
		if found.Line != nil && !more(found) {
			return errStopped
		}
		return nil
	})
	if errors.Is(err, errStopped) {
		return nil
	}
	return err
}
