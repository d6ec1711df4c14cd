// Package jobs answers questions about the jobs of several sources: it lists them, selects one by name, and derives the job field.
package jobs

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/source"
	"github.com/logbraid/logbraid/pkg/record"
)

// A Catalog lists and selects the jobs of a log's sources. It is safe for concurrent use.
type Catalog struct {
	Sources []source.Source
	IDs     *sync.Map // if set, it caches the IDs of jobs by number
}

// List returns at least the jobs in a window, oldest first. Unless onNote is nil, it is called for whatever could not be read.
func (c Catalog) List(ctx context.Context, w source.JobWindow, onNote func(string)) ([]source.Job, error) {
	targets := source.Targets(c.Sources)
	type listing struct {
		jobs  []source.Job
		notes []string
	}
	listings, err := source.AskAll(ctx, targets, func(ctx context.Context, t source.Target) (l listing, err error) {
		l.jobs, l.notes, err = t.Source.Jobs(ctx, windowPerSource(w, targets))
		return l, err
	})
	if err != nil {
		return nil, err
	}
	var lists [][]source.Job
	for _, l := range listings {
		lists = append(lists, l.jobs)
		if onNote == nil {
			continue
		}
		for _, note := range l.notes {
			onNote(note)
		}
	}
	return mergeLists(lists), nil
}

// Unreadable returns the notes of the sources' indexes on what could not be read, from since on.
func (c Catalog) Unreadable(ctx context.Context, since time.Time) ([]string, error) {
	notes, err := source.AskAll(ctx, indexed(source.Targets(c.Sources)), func(ctx context.Context, t source.Target) ([]string, error) {
		_, notes, err := t.Source.Jobs(ctx, source.JobWindow{Since: since, Last: 1})
		return notes, err
	})
	return slices.Concat(notes...), err
}

// windowPerSource returns the window to apply to each source. Merging several needs all of their jobs, to recognize copies.
func windowPerSource(w source.JobWindow, targets []source.Target) source.JobWindow {
	if len(targets) > 1 {
		return source.JobWindow{}
	}
	return w
}

// mergeLists merges the jobs of several sources, oldest first.
func mergeLists(lists [][]source.Job) []source.Job {
	if len(lists) == 1 {
		return lists[0]
	}
	jobs := []source.Job{}
	indexByID := map[string]int{}
	for _, list := range lists {
		for _, j := range list {
			i, known := indexByID[j.ID]
			isCopy := known && j.ID != source.UnattributedJobID // each source has its own unattributed records
			switch {
			case !isCopy:
				indexByID[j.ID] = len(jobs)
				jobs = append(jobs, j)
			case isMoreComplete(j, jobs[i]):
				jobs[i] = j
			}
		}
	}
	slices.SortStableFunc(jobs, func(a, b source.Job) int { return a.Started.Compare(b.Started) })
	for i := range jobs {
		jobs[i].Number = i + 1
	}
	return jobs
}

// isMoreComplete reports whether j is a better description than other of the same job, found in a directory and in its copy.
// A copy made during the job has only part of its records, and neither its end record nor its lock.
func isMoreComplete(j, other source.Job) bool {
	if a, b := certainty(j.Status), certainty(other.Status); a != b {
		return a > b
	}
	return j.Records > other.Records
}

// certainty ranks the statuses that copies of a job can have. A higher rank is more likely to be true.
func certainty(s source.Status) int {
	switch s {
	case source.Unknown:
		return 0
	case source.Died: // which is also how a copy of a running job looks
		return 1
	case source.Running:
		return 2
	default: // the job has an end record
		return 3
	}
}

// Statuses returns the jobs that match a request's job, apps and time range, with their status, oldest first. The jobs have
// no numbers or counts, and only the app of their start record. The result is empty if the request selects records by
// anything else, or selects only fatal ones.
func (c Catalog) Statuses(ctx context.Context, req source.Request) ([]source.Job, error) {
	if excludesJobStatuses(req.Filter) {
		return nil, nil
	}
	targets, err := c.Select(ctx, &req, false)
	if err != nil {
		return nil, err
	}
	targets = indexed(targets)
	lists, err := source.AskAll(ctx, targets, func(ctx context.Context, t source.Target) ([]source.Job, error) {
		if req.Job != "" {
			j, err := t.Source.JobIndex().Job(ctx, t.Job(req))
			return []source.Job{j}, err
		}
		jobs, _, err := t.Source.Jobs(ctx, windowPerSource(source.JobWindow{Since: req.Filter.Since}, targets))
		for i, j := range jobs {
			jobs[i] = withoutCounts(j)
		}
		return jobs, err
	})
	if err != nil {
		return nil, err
	}
	jobs := mergeLists(lists)
	for i := range jobs {
		jobs[i].Number = 0
	}
	return slices.DeleteFunc(jobs, func(j source.Job) bool { return !j.Matches(req.Filter) }), nil
}

// withoutCounts reduces a listed job to what a lookup of that single job returns. AllApps keeps its apps for the filter.
func withoutCounts(j source.Job) source.Job {
	j.Records = 0
	j.Warnings = 0
	j.Errors = 0
	j.Workers = 0
	j.Partial = false
	j.AllApps = j.Apps
	j.Apps = []string{}
	if j.StartApp != "" {
		j.Apps = []string{j.StartApp}
	}
	return j
}

// excludesJobStatuses reports whether a filter selects only fatal records, or selects by something that a job as a whole lacks.
func excludesJobStatuses(f filter.Filter) bool {
	if f.Level > record.Error {
		return true
	}
	byOrigin := len(f.Loggers)+len(f.Workers) > 0 || f.Run != ""
	byContent := f.Grep != nil || f.Expr != nil
	custom := f.Derived != nil || f.CustomMatch != nil
	return byOrigin || byContent || custom
}
