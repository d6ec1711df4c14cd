package reader

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// jobTallies count a log's records by job, from its beginning.
type jobTallies struct {
	finder  *markFinder
	marks   []mark
	byID    map[string]*jobTally
	orphans *jobTally // the records before the first mark
	leader  *jobTally // whose collector is writing
	unled   string    // the job whose collector wrote the orphans, if its end is among them
}

func newJobTallies(f *markFinder) *jobTallies {
	orphans := newJobTally()
	return &jobTallies{finder: f, byID: map[string]*jobTally{}, orphans: orphans, leader: orphans}
}

func (t *jobTallies) add(line []byte) {
	r, own := lifeRecord(line)
	if own {
		t.begin(t.finder.see(r, position{}))
	}
	// A job's counts have its start, once, and not its end: they are the same whichever version has written the log.
	switch tally := t.of(line); {
	case r.Msg == wire.MsgJobEnded && own:
		if tally == t.orphans && wire.JobOf(r.Run) == "" {
			t.unled = r.Run
		}
	case r.Msg == wire.MsgJobStarted && own && tally != t.orphans:
		if !tally.hasStart {
			tally.add(line)
		}
		tally.hasStart = true
	default:
		tally.add(line)
	}
	t.begin(t.finder.notedAfter(line, position{}))
}

func (t *jobTallies) begin(marks []mark) {
	for _, m := range marks {
		t.marks = append(t.marks, m)
		if m.kind != joined {
			t.leader = t.tally(m.id)
		}
	}
}

func (t *jobTallies) tally(id string) *jobTally {
	if t.byID[id] == nil {
		t.byID[id] = newJobTally()
	}
	return t.byID[id]
}

// of returns the tally that a line belongs to.
func (t *jobTallies) of(line []byte) *jobTally {
	job := t.finder.noteEnd(line, position{})
	if tally := t.byID[string(job)]; tally != nil {
		return tally
	}
	noted := t.finder.noted(string(job))
	if len(job) == 0 || len(t.marks) == 0 && !noted {
		return t.leader
	}
	if !noted { // a place for a job whose start is not in the files
		t.marks = append(t.marks, mark{id: string(job), kind: joined})
	}
	return t.tally(string(job))
}

// list returns all marks, and one for each job in the order of their starts, once all records were added.
func (t *jobTallies) list() (marks, jobs []mark) {
	marks = t.finder.complete(t.marks, t.orphans.records > 0)
	if t.orphans.records > 0 {
		// They belong to the last collector that began before them.
		owner := marks[0]
		for _, m := range marks {
			if len(t.marks) > 0 && m == t.marks[0] {
				break
			}
			if m.kind != joined {
				owner = m
			}
		}
		t.tally(owner.id).merge(t.orphans)
	}
	begins := map[string]bool{}
	for _, m := range marks {
		begins[m.id] = begins[m.id] || m.kind != tookOver && !m.started.IsZero()
	}
	listed := map[string]bool{}
	for _, m := range marks {
		if !listed[m.id] && (!begins[m.id] || m.kind != tookOver && !m.started.IsZero()) {
			jobs, listed[m.id] = append(jobs, m), true
		}
	}
	return marks, jobs
}

// A jobTally counts the records of one job.
type jobTally struct {
	records, warnings, errors uint64

	first              time.Time
	newest, lastOutput []byte // times; the second leaves out logbraid's own records
	hasStart           bool
	workers            map[[2]string]bool // app and name
	tail               jsonline.TailScanner
	run                string
}

func newJobTally() *jobTally { return &jobTally{workers: map[[2]string]bool{}} }

func (t *jobTally) add(line []byte) {
	head, _ := jsonline.ScanHead(line)
	t.records++
	if t.first.IsZero() {
		_ = t.first.UnmarshalText(head.Time) // or that of the next record
	}
	if string(head.Time) > string(t.newest) {
		t.newest = append(t.newest[:0], head.Time...)
	}
	if string(head.Logger) != wire.OwnLogger && string(head.Time) > string(t.lastOutput) {
		t.lastOutput = append(t.lastOutput[:0], head.Time...)
	}
	if level := record.Level(head.Level); level == record.Warn {
		t.warnings++
	} else if level > record.Warn {
		t.errors++
	}
	if t.tail.Scan(line) && t.run != string(t.tail.Run) && string(t.tail.App) != wire.OwnLogger {
		t.run = string(t.tail.Run)
		t.workers[[2]string{string(t.tail.App), string(t.tail.Worker)}] = true
	}
}

// merge adds the records that precede t's.
func (t *jobTally) merge(before *jobTally) {
	t.records, t.warnings, t.errors = t.records+before.records, t.warnings+before.warnings, t.errors+before.errors
	t.first, t.newest = before.first, []byte(max(string(t.newest), string(before.newest)))
	t.lastOutput = []byte(max(string(t.lastOutput), string(before.lastOutput)))
	maps.Copy(t.workers, before.workers)
}

func (t *jobTally) job(dir string, m mark) Job {
	j := Job{
		ID: m.id, Dir: dir, Started: cmp.Or(m.started, t.first), Ended: timeOf(t.newest),
		Records: t.records, Warnings: t.warnings, Errors: t.errors, Workers: len(t.workers), Apps: []string{},
	}
	for worker := range t.workers {
		j.Apps = append(j.Apps, worker[0])
	}
	slices.Sort(j.Apps)
	j.Apps = slices.Compact(j.Apps)
	return j
}

// timeOf is zero for no time.
func timeOf(text []byte) (t time.Time) {
	_ = t.UnmarshalText(text)
	return t
}
