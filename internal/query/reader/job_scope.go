package reader

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// Jobs that share a directory write at the same time. A record whose run ID names a job belongs to that job, wherever it
// stands. Any other belongs to the job whose collector wrote it.

// A jobScope says which records are a job's.
type jobScope struct {
	span
	id    string
	mixed bool // the span may have records of other jobs
	// leads are the times in which its own collector ran, as they stand in a line; "" is no limit. A filter does not know
	// where a line stands.
	leads [][2]string
}

func (j jobScope) has(line []byte) bool {
	tail, _ := jsonline.ScanTail(line)
	if job := wire.JobOf(tail.Run); len(job) > 0 {
		return string(job) == j.id
	}
	t := line[len(jsonline.HeadOpen):][:jsonline.TimeLen]
	return string(tail.Run) == j.id || slices.ContainsFunc(j.leads, func(in [2]string) bool {
		return string(t) >= in[0] && (in[1] == "" || string(t) < in[1])
	})
}

// OfJob returns a test for the records that were written since a job began, as a Filter takes it. joined says that the
// job has used another's collector.
func OfJob(id string, joined bool) func(line []byte) bool {
	if joined {
		return jobScope{id: id}.has
	}
	return jobScope{id: id, leads: [][2]string{{}}}.has
}

func both(a, b func([]byte) bool) func([]byte) bool {
	if a == nil {
		return b
	}
	return func(line []byte) bool { return b(line) && a(line) }
}

// jobMarks are those of marks at which a job begins.
func jobMarks(marks []mark) []mark {
	return slices.DeleteFunc(slices.Clone(marks), func(m mark) bool { return m.kind == tookOver })
}

func (f *markFinder) noteEnd(line []byte, end position) {
	tail, _ := jsonline.ScanTail(line)
	if job := wire.JobOf(tail.Run); len(job) > 0 && f.ends[string(job)].before(end) {
		f.ends[string(job)] = end
	}
}

// findJob returns where a job stands in the source's files.
func (s Source) findJob(ctx context.Context, all []part, job string) (jobScope, error) {
	f := s.newMarkFinder()
	marks, err := f.marksBack(ctx, all, func(marks []mark) bool { return pick(jobMarks(marks), job) >= 0 })
	found := jobScope{span: wholeOf(all), id: strings.ToUpper(job), mixed: len(f.ends) > 0}
	jobs := jobMarks(marks)
	i := pick(jobs, job)
	if err != nil || i < 0 {
		if _, named := f.ends[found.id]; named && err == nil { // its start is not in the files
			return found, nil
		}
		return found, cmp.Or(err, noJob(job))
	}
	found.id, found.from = jobs[i].id, jobs[i].at
	marks = marks[slices.Index(marks, jobs[i]):]
	if found.id != earlierJob {
		found.bound(marks, f.ends[found.id])
		return found, nil
	}
	found.mixed = false
	if len(marks) > 1 {
		found.to = marks[1].at
	}
	if job == "last" && !s.getsStarts(ctx, all) {
		return found, fmt.Errorf("%s does not show where jobs begin, since it does not get the collector's start record; use --since", s.Path)
	}
	return found, nil
}

// bound finds the end of a job, from its mark and the later ones, and the end of the last record that names it.
func (j *jobScope) bound(marks []mark, last position) {
	own := marks[0]
	collectors := slices.DeleteFunc(slices.Clone(marks), func(m mark) bool { return m.kind == joined })
	if own.kind == started && len(collectors) > 1 && !collectors[1].at.before(last) {
		j.to, j.leads = collectors[1].at, [][2]string{{}}
		return
	}
	for i, m := range collectors {
		if m.id != j.id {
			continue
		}
		var in [2]string
		if m != own {
			in[0] = m.started.UTC().Format(jsonline.TimeLayout)
		}
		if i+1 < len(collectors) {
			in[1] = collectors[i+1].started.UTC().Format(jsonline.TimeLayout)
		}
		j.leads = append(j.leads, in)
	}
	j.mixed = j.mixed || own.kind == joined
}

// jobTallies count a log's records by job, from its beginning.
type jobTallies struct {
	dir    string
	all    []*jobTally // in the order of their starts; the first has the records before any mark
	byID   map[string]*jobTally
	leader *jobTally // whose collector is writing
	first  mark
}

func newJobTallies(dir string) *jobTallies {
	orphans := newJobTally(dir, mark{})
	return &jobTallies{dir: dir, all: []*jobTally{orphans}, byID: map[string]*jobTally{}, leader: orphans}
}

func (t *jobTallies) begin(marks []mark) {
	for _, m := range marks {
		t.first = cmp.Or(t.first, m)
		tally := t.tally(m)
		if m.kind != joined {
			t.leader = tally
		}
	}
}

func (t *jobTallies) tally(m mark) *jobTally {
	if t.byID[m.id] == nil {
		t.byID[m.id] = newJobTally(t.dir, m)
		t.all = append(t.all, t.byID[m.id])
	}
	return t.byID[m.id]
}

// of returns the tally that a line belongs to.
func (t *jobTallies) of(line []byte) *jobTally {
	tail, _ := jsonline.ScanTail(line)
	job := wire.JobOf(tail.Run)
	switch {
	case len(job) == 0 || t.first.id == "":
		return t.leader
	case t.byID[string(job)] != nil:
		return t.byID[string(job)]
	}
	return t.tally(mark{id: string(job)})
}

// mergeJobs adds up the parts of a job that has records both before and behind the first mark.
func mergeJobs(jobs []Job) (merged []Job) {
	places := map[string]int{}
	for _, j := range jobs {
		i, known := places[j.ID]
		if !known {
			places[j.ID], merged = len(merged), append(merged, j)
			continue
		}
		m := &merged[i]
		m.Records, m.Warnings, m.Errors = m.Records+j.Records, m.Warnings+j.Warnings, m.Errors+j.Errors
		m.Workers, m.Ended = max(m.Workers, j.Workers), j.Ended
		m.Apps = slices.Compact(slices.Sorted(slices.Values(append(m.Apps, j.Apps...))))
	}
	return merged
}
