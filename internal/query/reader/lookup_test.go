package reader

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A studyRecord is a record as the model sees it. A field that is missing has no entry.
type studyRecord struct {
	job    string
	origin string // the job of its keys
	fields map[string]string
}

// collect begins the job of a collector that runs no program.
func (l *jobLog) collect(job string) {
	l.log(job, layout.CollectorWorker, wire.MsgCollectorStarted, `,"command":"logbraid collect"`)
}

// writeStudies writes three jobs that reuse their trial numbers, with rotations at random places. A trial's parameters may come
// before its results, after them, several times or never. If conflicting is set, some of them vary.
func writeStudies(l *jobLog, random *rand.Rand, conflicting bool) (all []studyRecord) {
	var fromElsewhere []string // these runs name no job, so their records belong to the job that has the collector
	origins := map[string]string{}
	generation := 0
	jobs := []string{jobA, jobB, jobC}
	underMasters := random.IntN(3) == 0
	for started, leader := range jobs {
		if underMasters {
			l.lead(leader)
			clear(origins)
		} else {
			l.collect(leader)
		}
		fromElsewhere = append(fromElsewhere[min(random.IntN(2), len(fromElsewhere)):], wire.NewRunID())
		for range 40 {
			r := studyRecord{job: leader, fields: map[string]string{"id": fmt.Sprint(len(all))}}
			run := testutil.OneOf(random, fromElsewhere...)
			if underMasters && random.IntN(3) > 0 {
				r.job = jobs[random.IntN(started+1)]
				run = inJob(r.job)
			}
			origins[run] = cmp.Or(origins[run], r.job)
			r.origin = origins[run]
			study, trial := random.IntN(2), random.IntN(4)
			parameter := 100*slices.Index(jobs, r.origin) + 10*study + trial
			if conflicting && random.IntN(20) == 0 {
				parameter++
			}
			text := `,"id":` + r.fields["id"]
			add := func(percent int, name string, value int, spellings ...string) {
				if random.IntN(100) < percent {
					r.fields[name] = fmt.Sprint(value)
					text += fmt.Sprintf(",%q:"+testutil.OneOf(random, spellings...), name, value)
				}
			}
			add(90, "study", study, `"s%d"`)
			add(90, "trial", trial, `%d`, `%d.0`, `"%d"`)
			add(20, "fast", parameter, `%d`)
			add(20, "slow", -parameter, `%d`)
			l.log(run, "w1", "working", text)
			all = append(all, r)
			if random.IntN(25) == 0 {
				generation++
				l.rotate(generation)
				if random.IntN(2) == 0 {
					l.compress(generation)
				}
			}
		}
	}
	return all
}

// lookUpInModel is "fast,slow by study,trial" for one record, by comparing it with every other.
func lookUpInModel(all []studyRecord, r studyRecord) (row [3]string, conflict bool) {
	row = [3]string{r.fields["id"], r.fields["fast"], r.fields["slow"]}
	hasKey := r.fields["study"] != "" && r.fields["trial"] != ""
	var inJob [3]string
	twoSearches := false
	for _, other := range all {
		sameKey := other.fields["study"] == r.fields["study"] && other.fields["trial"] == r.fields["trial"]
		for i, name := range []string{"fast", "slow"} {
			value := other.fields[name]
			if !hasKey || !sameKey || value == "" {
				continue
			}
			if other.origin == r.origin {
				conflict = conflict || row[i+1] != "" && row[i+1] != value
				row[i+1] = value
			}
			if other.job == r.job {
				twoSearches = twoSearches || inJob[i+1] != "" && inJob[i+1] != value
				inJob[i+1] = value
			}
		}
	}
	if !twoSearches {
		row = [3]string{row[0], cmp.Or(row[1], inJob[1]), cmp.Or(row[2], inJob[2])}
	}
	return row, conflict
}

func TestLookupAgreesWithModel(t *testing.T) {
	seed := long.Seed()
	random := rand.New(rand.NewPCG(seed, 1))
	for round := range long.Sample(5, 20) {
		l := newJobLog(t)
		all := writeStudies(l, random, round%4 == 0)
		log := open(t, l.dir())
		for _, job := range []string{"", jobA, jobB} {
			for expression, passes := range map[string]func(row [3]string) bool{
				"id=*":            func([3]string) bool { return true },
				"id<60":           func(row [3]string) bool { return testutil.Value(strconv.Atoi(row[0])) < 60 }, // the other records still give their fields
				"id=* not fast=*": func(row [3]string) bool { return row[1] == "" },
				"zero=0":          func(row [3]string) bool { return row[1] != "" && strings.TrimPrefix(row[2], "-") == row[1] },
			} {
				var want [][3]string
				var mustConflict, mayConflict bool
				for _, r := range all {
					row, conflict := lookUpInModel(all, r)
					selected := (job == "" || r.job == job) && passes(row)
					if selected {
						want = append(want, row)
					}
					mustConflict = mustConflict || conflict && selected
					mayConflict = mayConflict || conflict && (selected || !strings.HasPrefix(expression, "id<"))
				}
				spec := filter.Spec{Lookup: []string{"fast,slow by study,trial"}, Compute: []string{"zero=fast+slow"}, Filters: []string{expression}}
				got, err := readLookedUp(t, log, job, spec)
				switch {
				case err == nil && mustConflict, err != nil && !(mayConflict && strings.Contains(err.Error(), "is both")):
					t.Fatalf("seed %d, round %d, job %q, filter %s: got error %v, want a conflict: %v", seed, round, job, expression, err, mustConflict)
				case round%4 == 0 && expression == "zero=0": // the two parameters may have varied apart
				case err == nil && !slices.Equal(got, want):
					t.Fatalf("seed %d, round %d, job %q, filter %s:\n got %v\nwant %v", seed, round, job, expression, got, want)
				}
			}
		}
	}
}

func TestLookupJoinsSchedulerWithWorkersThatBeganAfterRestart(t *testing.T) {
	l := newJobLog(t)
	scheduler, worker, otherSearch := wire.NewRunID(), wire.NewRunID(), wire.NewRunID()
	l.collect(jobA)
	l.log(scheduler, "s", "planned", `,"trial":1,"fast":10`)
	l.collect(jobB)
	l.log(scheduler, "s", "planned", `,"trial":2,"fast":20`)
	l.log(scheduler, "s", "planned", `,"trial":3,"fast":30,"slow":90`)
	l.log(otherSearch, "o", "planned", `,"trial":3,"fast":31`)
	l.log(worker, "w", "done", `,"id":1,"trial":1`) // the value from before the restart may be another search's
	l.log(worker, "w", "done", `,"id":2,"trial":2`)
	l.log(worker, "w", "planned", `,"trial":4,"fast":40`)
	l.log(otherSearch, "o", "done", `,"id":3,"trial":3`)
	l.log(scheduler, "s", "done", `,"id":4,"trial":3`)
	l.log(scheduler, "s", "done", `,"id":5,"trial":4`)
	want := [][3]string{{"1"}, {"2", "20"}, {"3", "31"}, {"4", "30", "90"}, {"5", "40"}}
	for _, job := range []string{"", jobB} {
		got, err := readLookedUp(t, open(t, l.dir()), job, filter.Spec{Lookup: []string{"fast,slow by trial"}, Filters: []string{"msg=done"}})
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("job %q: got %v, %v; want %v", job, got, err, want)
		}
	}
}

func TestLookupLeavesOutMatchLoggedAfterItsKeysWereCollected(t *testing.T) {
	l := newJobLog(t)
	l.lead(jobA)
	run := inJob(jobA)
	l.log(run, "w1", "started", `,"id":1,"fast":10`)
	l.log(run, "w1", "started", `,"id":2,"fast":20`)
	l.log(run, "w1", "done", `,"id":1`)
	log := open(t, l.dir())
	f := testutil.Value(filter.Spec{Lookup: []string{"fast by id"}, Filters: []string{"msg=done"}}.Parse(noon))
	first := testutil.Value(log.searchFirst(t.Context(), Request{Selection: Selection{Filter: f}}))
	l.log(run, "w1", "done", `,"id":2`)
	wantRead(t, log, first.req, 4)
}

func readLookedUp(t *testing.T, log *Log, job string, spec filter.Spec) (rows [][3]string, err error) {
	f := testutil.Value(spec.Parse(noon))
	err = log.Read(t.Context(), Request{Selection: Selection{Filter: f, Job: job}}, func(r Result) error {
		if r.Line == nil {
			return nil
		}
		line := f.Derived.Append(nil, r.Line)
		value := func(name string) string { return string(jsonline.Lookup(line, name)) }
		rows = append(rows, [3]string{value("id"), value("fast"), value("slow")})
		return jsonline.Validate(line)
	})
	return rows, err
}
