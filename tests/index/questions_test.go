//go:build unix

package index

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A question is a command line, with the answer that the scan gives.
type question struct {
	line    string
	want    string
	summary func(stdout string) string // in the form of want; nil: the scan has no answer
}

type answer struct {
	code           int
	stdout, stderr string
}

func (h *history) ask(program, line string) answer {
	var stdout, stderr strings.Builder
	cmd := exec.CommandContext(h.t.Context(), program, strings.Fields(line)...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = h.root, &stdout, &stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: h.reader}
	if err := cmd.Run(); cmd.ProcessState == nil {
		h.t.Fatalf("%s: %v", line, err)
	}
	return answer{cmd.ProcessState.ExitCode(), stdout.String(), stderr.String()}
}

func (h *history) check() {
	h.t.Helper()
	h.compare(func(q question) error {
		got := h.ask(h.program, q.line)
		return cmp.Or(q.verify(got), h.againstNoIndex(q, got), h.againstRelease(q, got))
	})
}

// compare asks random questions. A running master writes records of its own at any time, so a difference counts only if the
// log has not changed meanwhile.
func (h *history) compare(verify func(question) error) {
	h.t.Helper()
	for r := h.forkRandom(); ; {
		all := h.retryScan()
		var err error
		list := questions(r, all, h.listJobsKeepingIndex())
		if h.brief {
			list = list[:2]
		}
		for _, q := range list {
			err = errors.Join(err, verify(q))
		}
		if err == nil {
			return
		}
		if slices.Equal(all, h.retryScan()) {
			h.t.Fatal(err)
		}
	}
}

// listJobsKeepingIndex lists the jobs and leaves the index as it was, so that any question may be the first to find it stale.
func (h *history) listJobsKeepingIndex() []listedJob {
	if !h.isReadOnly {
		defer h.setIndex(h.index())
	}
	got := h.ask(h.program, "jobs --json")
	jobs := decode[listedJob](got.stdout)
	if len(jobs) == 0 {
		h.t.Fatalf("no jobs: %+v", got)
	}
	return jobs
}

func (h *history) againstScan(q question) error { return q.verify(h.ask(h.program, q.line)) }

const mayBeIncomplete = 3 // an exit code

func (q question) verify(got answer) error {
	switch {
	case q.summary == nil:
		return nil
	case got.code != 0 && got.code != mayBeIncomplete:
		return fmt.Errorf("%s: exit code %d: %s", q.line, got.code, got.stderr)
	}
	return q.diff(q.summary(got.stdout), "the scan", q.want)
}

var lossNote = regexp.MustCompile(`(?m)^logbraid: records (are|may be) missing.*\n`)

func (h *history) againstNoIndex(q question, got answer) error {
	defer h.setIndex(h.index())
	h.setIndex(nil)
	without := h.ask(h.program, q.line)
	if h.hasRunningJobs() { // notes on open runs and their buffers change at any time
		got.stderr, without.stderr = "", ""
	}
	// The index can show that a lost file had no record of the period.
	if strings.Contains(q.line, "--since") || strings.Contains(q.line, "--until") {
		got.stderr = lossNote.ReplaceAllString(got.stderr, "")
		without.stderr = lossNote.ReplaceAllString(without.stderr, "")
		if got.code == 0 && without.code == mayBeIncomplete {
			without.code = 0
		}
	}
	return q.diff(q.normalize(got), "without the index", q.normalize(without))
}

// againstRelease covers what the scan does not know, such as the status of jobs.
func (h *history) againstRelease(q question, got answer) error {
	// 0.5.0 forgets a job whose start is deleted, and groups errors differently.
	changed := h.expired || strings.HasPrefix(q.line, "errors") || strings.Contains(q.line, "logbraid_job")
	countsOwnRecords := strings.HasPrefix(q.line, "query") // in releases up to 0.16.0; the scan checks the count
	if *release == "" || changed || countsOwnRecords {
		return nil
	}
	old := h.ask(*release, q.line)
	got.stderr, old.stderr = "", ""                   // notes may be reworded
	if got.code == mayBeIncomplete && old.code == 0 { // up to 0.16.0 a partial answer exits with 0
		got.code = 0
	}
	return q.diff(q.normalize(got), "the release", q.normalize(old))
}

// noErrors has an empty answer, which must not hide a loss.
const noErrors = "errors --json --grep nowhere"

func (h *history) hasRunningJobs() bool {
	return slices.ContainsFunc(h.jobs, func(j job) bool { return !j.Exited() })
}

// normalize leaves out of an answer what depends on the clock.
func (q question) normalize(a answer) string {
	switch strings.Fields(q.line)[0] {
	case "jobs":
		a.stdout = fmt.Sprintf("%+v", decode[listedJob](a.stdout))
	case "errors":
		a.stdout = fmt.Sprintf("%+v", decode[group](a.stdout))
	}
	return fmt.Sprintf("%+v", a)
}

func (q question) diff(got, source, want string) error {
	if got == want {
		return nil
	}
	same := 0
	for same < min(len(got), len(want)) && got[same] == want[same] {
		same++
	}
	from := max(0, same-200)
	return fmt.Errorf("%s, from byte %d:\n%.600s\n%s:\n%.600s", q.line, from, got[from:], source, want[from:])
}

type listedJob struct {
	ID, Started, Ended, Status, Command        string
	Number, Records, Warnings, Errors, Workers int
	Apps                                       []string
}

type group struct {
	ID, Text, First, Last string
	Count                 int
}

// decode returns nothing for the output of a command that failed.
func decode[V any](stdout string) (list []V) {
	_ = json.Unmarshal([]byte(stdout), &list)
	return list
}

func questions(r *rand.Rand, all []record, jobs []listedJob) []question {
	everything := selection{records: all, known: true}
	randomSelection := func() selection {
		return testutil.OneOf(r, everything.ofJob(r, jobs), everything.ofPeriod(r), everything.ofJob(r, jobs).ofPeriod(r))
	}
	list := []question{
		jobCounts(all), countByJob(all), everything.ofJob(r, jobs).logs(), everything.ofPeriod(r).logs(), randomSelection().tail(1 + r.IntN(30)).logs(),
		randomSelection().count(), randomSelection().errors(), {line: noErrors + randomSelection().flags},
		{line: "logs --json -C 2" + testutil.OneOf(r, randomSelection(), randomSelection().ofErrors()).flags},
		testutil.OneOf(r, randomSelection().ofErrors().logs(), question{line: "errors --json --new"}, question{line: "fields --json" + randomSelection().flags}),
	}
	r.Shuffle(len(list), func(a, b int) { list[a], list[b] = list[b], list[a] })
	return list
}

// jobCounts expects each job that starts in the files, with its records. Those include its start once, and not its end.
func jobCounts(all []record) question {
	type counts struct{ records, warnings, errors int }
	want, joined := map[string]counts{}, map[string]bool{}
	for _, r := range all {
		joins := r.Msg == "logbraid job started"
		if r.Msg == "logbraid job ended" || joins && joined[r.job] {
			continue
		}
		joined[r.job] = joined[r.job] || joins
		c := want[r.job]
		c.records++
		switch r.Level {
		case "warn":
			c.warnings++
		case "error", "fatal":
			c.errors++
		}
		want[r.job] = c
	}
	for id := range want {
		if !hasStart(all, id) {
			delete(want, id)
		}
	}
	return question{"jobs --json", fmt.Sprint(want), func(stdout string) string {
		got := map[string]counts{}
		for _, j := range decode[listedJob](stdout) {
			if hasStart(all, j.ID) {
				got[j.ID] = counts{j.Records, j.Warnings, j.Errors}
			}
		}
		return fmt.Sprint(got)
	}}
}

// countByJob asks for the derived field.
func countByJob(all []record) question {
	ofJobsWithStart := func(counts map[string]int) string {
		maps.DeleteFunc(counts, func(job string, _ int) bool { return !hasStart(all, job) })
		return fmt.Sprint(counts)
	}
	want := map[string]int{}
	for _, r := range all {
		if !r.isOwn() {
			want[r.job]++
		}
	}
	return question{"query count --csv --by logbraid_job", ofJobsWithStart(want), func(stdout string) string {
		got := map[string]int{}
		for _, row := range strings.Fields(stdout)[1:] {
			job, count, _ := strings.Cut(row, ",")
			got[job] = testutil.Value(strconv.Atoi(count))
		}
		return ofJobsWithStart(got)
	}}
}

// hasStart reports whether the job's start is in the files, so that they alone show which records are its own.
func hasStart(all []record, job string) bool {
	return slices.ContainsFunc(all, func(r record) bool {
		joins := r.Msg == "logbraid job started" && r.job == job
		return joins || r.Msg == "logbraid collector started" && r.Run == job
	})
}

// A selection is some flags, and the records that pass them.
type selection struct {
	flags   string
	records []record
	known   bool // see hasStart
}

func (s selection) where(flags string, keep func(record) bool) selection {
	s.flags += " " + flags
	s.records = slices.DeleteFunc(slices.Clone(s.records), func(r record) bool { return !keep(r) })
	return s
}

func (s selection) ofJob(r *rand.Rand, jobs []listedJob) selection {
	j := testutil.OneOf(r, testutil.OneOf(r, jobs, jobs[max(0, len(jobs)-3):])...)
	name := testutil.OneOf(r, j.ID, strconv.Itoa(j.Number))
	if j.Number == len(jobs) {
		name = testutil.OneOf(r, name, "last")
	}
	s.known = hasStart(s.records, j.ID)
	return s.where(testutil.OneOf(r, "--job "+name, "--job "+name, "--filter logbraid_job="+j.ID), func(r record) bool { return r.job == j.ID })
}

// ofPeriod takes its limits from records, where an error of one nanosecond shows.
func (s selection) ofPeriod(r *rand.Rand) selection {
	if len(s.records) == 0 {
		return s
	}
	since, until := testutil.OneOf(r, s.records...).Time, testutil.OneOf(r, s.records...).Time
	if !since.Before(until) {
		since, until = until, since.Add(time.Nanosecond)
	}
	limits := testutil.OneOf(r, "since", "until", "both")
	if limits != "until" {
		s = s.where("--since "+since.Format(time.RFC3339Nano), func(r record) bool { return !r.Time.Before(since) })
	}
	if limits != "since" {
		s = s.where("--until "+until.Format(time.RFC3339Nano), func(r record) bool { return r.Time.Before(until) })
	}
	return s
}

func (s selection) ofErrors() selection {
	return s.where("--level error", func(r record) bool { return r.Level == "error" || r.Level == "fatal" })
}

func (s selection) tail(n int) selection {
	s.flags += fmt.Sprint(" --tail ", n)
	s.records = s.records[max(0, len(s.records)-n):]
	return s
}

func (s selection) question(command, want string, summary func(string) string) question {
	if !s.known {
		summary = nil
	}
	return question{command + s.flags, want, summary}
}

func (s selection) logs() question {
	list := func(records []record) string {
		var text strings.Builder
		for _, r := range records {
			fmt.Fprintln(&text, r.Run, r.Seq, r.Msg)
		}
		return text.String()
	}
	return s.question("logs --json", list(s.records), func(stdout string) string { return list(testutil.Value(parse([]byte(stdout)))) })
}

func (s selection) count() question {
	countsOwnProblems := strings.Contains(s.flags, "--level") || strings.Contains(s.flags, "--filter")
	s = s.where("", func(r record) bool { return !r.isOwn() || countsOwnProblems && r.Level != "info" })
	return s.question("query count --csv", fmt.Sprint("count\n", len(s.records)), strings.TrimSpace)
}

func (s selection) errors() question {
	steps := s.where("", func(r record) bool { return r.Msg == "step" && r.Level != "info" })
	return s.question("errors --json", strconv.Itoa(len(steps.records)), func(stdout string) string {
		count := 0
		for _, g := range decode[group](stdout) {
			if g.Text == "step" {
				count += g.Count
			}
		}
		return strconv.Itoa(count)
	})
}
