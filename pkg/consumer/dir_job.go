package consumer

import (
	"cmp"
	"context"
	"errors"

	"github.com/logbraid/logbraid/internal/query/jobs"
	"github.com/logbraid/logbraid/internal/query/reader"
)

// A jobSelection is what Config.Job has resolved to. The zero value selects all jobs.
type jobSelection struct {
	jobs.Start
	AndLater bool `json:"and_later,omitempty"`
}

// selectJob prepares a loop over one log, and returns the Job of its request.
func (d *dirReader) selectJob(ctx context.Context, log *reader.Log, out deliverFunc) (string, error) {
	selected, err := d.resolveJob(ctx, log)
	if errors.Is(err, reader.ErrNoLog) && d.cfg.waitsForLog() { // the read waits for the file
		return d.cfg.Job, nil
	} else if err != nil {
		return "", err
	}
	d.job = selected
	resumes := d.checkpoint.Cursor.HeadHash != 0
	if previous := d.checkpoint.Job; selected.ID != previous.ID || selected.AndLater != previous.AndLater {
		if resumes && previous.ID != "" {
			if err := d.reportSkipped(ctx, log, out); err != nil {
				return "", err
			}
		}
		if err := d.checkpoint.advance(checkpointStep{job: &selected}); err != nil {
			return "", err
		}
	}
	switch {
	case !d.cfg.continuesIntoLaterJobs():
		return cmp.Or(selected.ID, d.cfg.Job), nil
	case !resumes:
		return "last", nil
	case selected.AndLater && d.onward == nil: // "last" may be another job by now, so the source cannot select
		d.onward = log.JobsOnward(selected.Start)
		if d.checkpoint.Runs[selected.ID] != nil { // the run of its own collector
			d.onward.Leader = selected.ID
		}
	}
	return "", nil
}

func (c Config) continuesIntoLaterJobs() bool { return c.Job == "last" && !c.UntilEnd }

// resolveJob returns the selection. A later loop keeps that of the first, and so does a restart with "last".
func (d *dirReader) resolveJob(ctx context.Context, log *reader.Log) (jobSelection, error) {
	andLater := d.cfg.continuesIntoLaterJobs()
	switch {
	case d.cfg.Job == "":
		return jobSelection{}, nil
	case andLater && d.checkpoint.Cursor.HeadHash != 0:
		if d.checkpoint.Job.AndLater {
			return d.checkpoint.Job, nil
		}
		return jobSelection{}, nil
	case !andLater && d.job.ID != "":
		return d.job, nil
	}
	req := reader.Request{Job: d.cfg.Job, JobApps: d.cfg.Filter.Apps}
	start, err := log.JobStart(ctx, req, d.cfg.Follow || d.cfg.UntilEnd)
	return jobSelection{Start: start, AndLater: andLater && start.ID != ""}, err
}
