package source

import (
	"cmp"
	"context"
)

// A Target is a source together with what a request's job means there.
type Target struct {
	Source    Source
	PickedJob string // the ID that "last" or "previous" stands for, if Request.JobApps has changed that
	Note      string // on the choice of the job
}

// Targets returns the targets of a request without a job.
func Targets(sources []Source) (targets []Target) {
	for _, s := range sources {
		targets = append(targets, Target{Source: s})
	}
	return targets
}

// Job returns the name under which the source has a request's job.
func (t Target) Job(req Request) string { return cmp.Or(t.PickedJob, req.Job) }

// Read shows the note, and reads the source.
func (t Target) Read(ctx context.Context, req Request, out Sink) error {
	if err := ShowInfo(out.Show, t.Note); err != nil {
		return err
	}
	req.PickedJob = t.PickedJob
	return t.Source.Read(ctx, req, out)
}
