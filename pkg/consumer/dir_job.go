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
	jobs.Start      // the first job
	AndLater   bool `json:"and_later,omitempty"` // the jobs that begin after it are selected too
}

// A jobState is how a loop gets its selection. Each loop opens the log again, and by then "last" or "previous" may be another
// job. So the first selection is kept: a single job until Close, and "last" with its later jobs also across restarts.
//
//	state         selection                            the request's Job
//	jobsAll       all jobs                             ""
//	jobUnknown    the job that Config.Job names now    its ID
//	jobKnown      that of the previous loop            its ID
//	lastUnread    the last job now, and later ones     "last"
//	lastResumed   that of the checkpoint               "", and dirReader.onward leaves out the older jobs
//
// jobUnknown becomes jobKnown once the job is found. lastUnread becomes lastResumed once the checkpoint has a cursor, or
// jobsAll if that was reached with another selection, or in a log without job IDs.
type jobState int

const (
	jobsAll jobState = iota
	jobUnknown
	jobKnown
	lastUnread
	lastResumed
)

// jobState returns the state in which the next loop begins.
func (d *dirReader) jobState() jobState {
	mode := jobs.Reading{Job: d.cfg.Job, UntilEnd: d.cfg.UntilEnd, Follows: d.cfg.Follow, Committed: true}.Mode()
	isOneJob := !mode.ContinuesIntoLaterJobs()
	switch {
	case mode == jobs.AllJobs:
		return jobsAll
	case isOneJob && d.job.ID == "":
		return jobUnknown
	case isOneJob:
		return jobKnown
	case d.checkpoint.Cursor.HeadHash == 0:
		return lastUnread
	case d.checkpoint.Job.AndLater:
		return lastResumed
	}
	return jobsAll
}

// selectJob prepares a loop over one log, and returns the Job of its request.
func (d *dirReader) selectJob(ctx context.Context, log *reader.Log, out deliverFunc) (string, error) {
	state := d.jobState()
	selected, err := d.resolveJob(ctx, log, state)
	if errors.Is(err, reader.ErrNoLog) && d.cfg.waitsForLog() { // the read waits for the file
		return d.cfg.Job, nil
	} else if err != nil {
		return "", err
	}
	d.job = selected
	if err := d.checkpointJob(ctx, log, out); err != nil {
		return "", err
	}
	switch state {
	case jobUnknown, jobKnown:
		return cmp.Or(selected.ID, d.cfg.Job), nil // another program's log has no IDs
	case lastUnread:
		return d.cfg.Job, nil
	case lastResumed:
		d.ensureOnward(log)
	}
	return "", nil
}

// resolveJob returns the selection for a state.
func (d *dirReader) resolveJob(ctx context.Context, log *reader.Log, state jobState) (jobSelection, error) {
	switch state {
	case jobsAll:
		return jobSelection{}, nil
	case jobKnown:
		return d.job, nil
	case lastResumed:
		return d.checkpoint.Job, nil
	}
	req := reader.Request{Job: d.cfg.Job, JobApps: d.cfg.Filter.Apps}
	start, err := log.JobStart(ctx, req, d.cfg.Follow || d.cfg.UntilEnd)
	return jobSelection{Start: start, AndLater: state == lastUnread && start.ID != ""}, err
}

// checkpointJob puts a changed selection into the checkpoint. Before that, it yields gaps for the newly selected records that
// the cursor has already passed.
func (d *dirReader) checkpointJob(ctx context.Context, log *reader.Log, out deliverFunc) error {
	selected := d.job
	previous := d.checkpoint.Job
	if selected.ID == previous.ID && selected.AndLater == previous.AndLater {
		return nil
	}
	if d.checkpoint.Cursor.HeadHash != 0 && previous.ID != "" {
		if err := d.reportSkipped(ctx, log, out); err != nil {
			return err
		}
	}
	return d.checkpoint.advance(checkpointStep{job: &selected})
}

// ensureOnward makes this loop and the later ones leave out the jobs that began before the selected one.
func (d *dirReader) ensureOnward(log *reader.Log) {
	if d.onward != nil {
		return
	}
	d.onward = log.JobsOnward(d.job.Start)
	if d.checkpoint.Runs[d.job.ID] != nil { // the run of its own collector
		d.onward.Leader = d.job.ID
	}
}
