package remotelog

import (
	"context"

	"github.com/logbraid/logbraid/internal/query/source"
)

// Jobs implements [source.Source].
func (s *Source) Jobs(ctx context.Context, w source.JobWindow) (jobs []source.Job, notes []string, err error) {
	list, err := ask(ctx, s, callJobs, jobsArguments{s.arguments(), w.Since, w.Last})
	jobs = make([]source.Job, 0, len(list.Jobs))
	for _, j := range list.Jobs {
		jobs = append(jobs, s.decodeJob(j))
	}
	for _, note := range list.Notes {
		notes = append(notes, s.page.Label(note))
	}
	return jobs, notes, err
}

func (s *Source) decodeJob(p portableJob) source.Job {
	j := p.Job
	j.Dir = s.name // the directories of a cluster often have the same path
	j.LatestEnd = p.LatestEnd
	j.StartApp = p.StartApp
	return j
}

// JobIndex implements [source.Source].
func (s *Source) JobIndex() source.JobIndex {
	if s.info.External {
		return nil
	}
	return s
}

func (s *Source) jobArguments(name string) jobArguments {
	return jobArguments{sourceArguments: s.arguments(), Job: name}
}

// Job implements [source.JobIndex].
func (s *Source) Job(ctx context.Context, name string) (source.Job, error) {
	list, err := ask(ctx, s, callJob, s.jobArguments(name))
	if err != nil {
		return source.Job{}, err
	}
	if len(list.Jobs) != 1 {
		return source.Job{}, s.fail(s.page.Unavailable(errBadFrame))
	}
	return s.decodeJob(list.Jobs[0]), nil
}

// JobID implements [source.JobIndex].
func (s *Source) JobID(ctx context.Context, name string) (string, error) {
	return ask(ctx, s, callJobID, s.jobArguments(name))
}

// JobBefore implements [source.JobIndex].
func (s *Source) JobBefore(ctx context.Context, name string) (string, error) {
	return ask(ctx, s, callJobBefore, s.jobArguments(name))
}

// JobRanges implements [source.JobIndex].
func (s *Source) JobRanges(ctx context.Context) (source.JobTable, error) {
	return ask(ctx, s, callJobRanges, s.arguments())
}

// Fingerprint implements [source.JobIndex].
func (s *Source) Fingerprint(ctx context.Context) (string, error) {
	return ask(ctx, s, callFingerprint, s.arguments())
}
