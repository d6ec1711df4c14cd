package reader

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/timeindex"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// logLarge logs a record that is large enough for its file's summaries to be saved.
func (l *jobLog) logLarge(run string) { l.log(run, "w1", strings.Repeat("x", 2*chunkSize), "") }

func (l *liveLog) summaries() []string {
	paths, err := filepath.Glob(layout.StatePath(l.dir(), layout.SummaryCacheDir, "*"))
	testutil.Must(l.t, err)
	return paths
}

// edit replaces text in a file, and shifts its modification time by later. With 0 the index cannot detect the edit, so the
// result shows whether that text is read.
func (l *liveLog) edit(path, from, to string, shift time.Duration) {
	info, err := os.Stat(path)
	testutil.Must(l.t, err)
	text, err := os.ReadFile(path)
	testutil.Must(l.t, err)
	if !bytes.Contains(text, []byte(from)) {
		l.t.Fatalf("%s has no %s", path, from)
	}
	testutil.Must(l.t, os.WriteFile(path, bytes.Replace(text, []byte(from), []byte(to), 1), 0o600))
	testutil.Must(l.t, os.Chtimes(path, time.Time{}, info.ModTime().Add(shift)))
}

func TestSavedSummariesAvoidRereading(t *testing.T) {
	l := newJobLog(t)
	l.lead(jobA)
	l.work(jobA)
	l.lead(jobB)
	l.logLarge(inJob(jobB))
	hidden := inJob(jobB)
	l.logLarge(hidden)
	l.lead(jobC)
	l.work(jobA) // late
	log, jobs := open(t, l.dir()), jobA+":3 "+jobB+":3 "+jobC+":1"
	wantJobs(t, log, jobs)

	l.edit(l.path, hidden, inJob(jobA), 0)
	wantJobs(t, log, jobs)
	wantRead(t, log, Request{Selection: Selection{Job: "1"}}, 1, 2, 7)
	wantRead(t, log, Request{Selection: Selection{Job: jobA, Last: 2}}, 2, 7)
	for _, forward := range []bool{false, true} {
		page, err := log.Page(t.Context(), Request{Selection: Selection{Job: jobA}}, PageRequest{Limit: 9, Forward: forward})
		if err != nil || len(page.Records) != 3 {
			t.Errorf("forward %v: %d records, %v", forward, len(page.Records), err)
		}
	}

	l.edit(l.path, `"seq":5}`, `"seq":5!`, 0) // reading job B would report this damage
	wantRead(t, log, Request{Selection: Selection{Filter: where(t, "seq>1", "logbraid_job="+jobA)}}, 2, 7)
	l.edit(l.path, `"seq":5!`, `"seq":5}`, time.Second)
	wantRead(t, log, Request{Selection: Selection{Job: "1"}}, 1, 2, 5, 7)
}

// The log is counted in parallel, and its interleaved runs outnumber the counter's hash slots.
func TestLargeLogOfManyRunsIsCountedExactly(t *testing.T) {
	l, text := newJobLog(t), new(strings.Builder)
	l.lead(jobA)
	l.lead(jobB)
	for i := range 18_000 {
		text.WriteString(l.line(fmt.Sprintf("%s-%010d", []string{jobA, jobB, jobB}[i%3], i%1200), "w1", strings.Repeat("x", 200), ""))
	}
	testutil.AppendFile(t, l.path, text.String())
	wantJobs(t, open(t, l.dir()), jobA+":6001 "+jobB+":12001")
}

func TestTinyZonesAreSavedOnlyForCompressedFiles(t *testing.T) {
	for _, compressed := range []bool{false, true} {
		l, want := newJobLog(t), []string{jobA + ":2"}
		l.lead(jobA)
		l.logLarge(inJob(jobA))
		for i := range 300 {
			job := fmt.Sprintf("TINYJOBS%c%c", 'A'+i/26, 'A'+i%26)
			l.lead(job)
			l.work(job)
			want = append(want, job+":2")
		}
		l.rotate(1)
		if compressed {
			l.compress(1)
		}
		for range 3 { // without saved summaries, with those around a gap, and after saving them again
			wantJobs(t, open(t, l.dir()), strings.Join(want, " "))
			wantRead(t, open(t, l.dir()), Request{Selection: Selection{Job: "2"}}, 3, 4)
		}
		files, err := layout.List(l.path)
		testutil.Must(l.t, err)
		f, err := timeindex.Cache{Dir: l.dir(), LogName: "app.jsonl"}.Load(files[0])
		layout.CloseFiles(files)
		if all := len(f.Zones) == 2*len(want); err != nil || all != compressed || len(f.Zones) == 0 {
			t.Errorf("compressed %v: %d zones are saved, %v", compressed, len(f.Zones), err)
		}
	}
}

func TestDamagedIndexSummariesAreIgnored(t *testing.T) {
	l := newJobLog(t)
	l.lead(jobA)
	l.work(jobA)
	l.rotate(1)
	log := open(t, l.dir())
	wantJobs(t, log, jobA+":2")
	path := l.summaries()[0]
	intact, err := os.ReadFile(path)
	testutil.Must(l.t, err)
	load := func(data []byte) int {
		testutil.Must(l.t, os.WriteFile(path, data, 0o600))
		f, err := timeindex.Cache{Dir: l.dir(), LogName: "app.jsonl"}.Load(layout.File{Path: l.name(1)})
		testutil.Must(l.t, err)
		return len(f.Zones)
	}
	if n := load(intact); n != 2 {
		t.Fatalf("%d zones are saved", n)
	}
	for i := 0; i < len(intact); i += 7 {
		flipped := bytes.Clone(intact)
		flipped[i] ^= 1
		if load(flipped)+load(intact[:i]) > 0 {
			t.Fatalf("damage at byte %d goes unnoticed", i)
		}
	}
	wantJobs(t, log, jobA+":2")
}

func TestTruncationInvalidatesSummaries(t *testing.T) {
	l := newJobLog(t)
	l.lead(jobA)
	l.logLarge(inJob(jobA))
	backup, err := os.ReadFile(l.path)
	testutil.Must(l.t, err)
	l.lead(jobB)
	l.work(jobB)
	log := open(t, l.dir())
	wantJobs(t, log, jobA+":2 "+jobB+":2")
	testutil.Must(l.t, os.WriteFile(l.path, backup, 0o600))
	l.lead(jobC)
	l.work(jobC)
	l.work(jobC)
	wantJobs(t, log, jobA+":2 "+jobC+":3")
}

func TestJobEntrySplitsSavedZone(t *testing.T) {
	l, run := newJobLog(t), inJob(jobA)
	l.lead(jobA)
	l.logLarge(run)
	l.logLarge(run)
	log := open(t, l.dir())
	wantJobs(t, log, jobA+":3")
	entry := storedJobEntry(jobB, run, 2, false)
	testutil.Must(l.t, layout.AppendStateEntry(l.dir(), layout.JobsFile, entry))
	wantJobs(t, log, jobA+":3 "+jobB+":0")
}

func TestSummariesOfDeletedFilesArePruned(t *testing.T) {
	l := newJobLog(t)
	for i, job := range []string{jobA, jobB, jobC} {
		l.lead(job)
		l.rotate(i + 1)
	}
	log := open(t, l.dir())
	wantJobs(t, log, jobA+":1 "+jobB+":1 "+jobC+":1")
	testutil.Must(l.t, os.Remove(l.name(1)))
	l.compress(2)
	wantJobs(t, log, jobB+":1 "+jobC+":1")
	if got := l.summaries(); len(got) != 2 {
		t.Errorf("summaries of two files: %v", got)
	}
}

func TestUntilSkipsZonesButFindsOutOfOrderRecords(t *testing.T) {
	l := newLog(t)
	index := timeindex.NewWriter(l.dir(), "app.jsonl")
	for i, text := range []string{numberedLines(1, 1), "text\n" + numberedLines(1, 50), numberedLines(1, 51, 2, 52)} {
		testutil.AppendFile(l.t, l.path, text)
		index.Observe(layout.Cursor{Generation: uint64(i + 1)}, []byte(text))
		l.rotate(i + 1)
	}
	index.Flush()
	req := Request{Selection: Selection{Filter: filter.Filter{Until: noon.Add(10 * time.Second)}}}
	wantRead(t, open(t, l.dir()), req, 1, 2)

	oldest := func(second int) string { return fmt.Sprintf(`"oldest":"2026-11-21T12:00:%02d`, second) }
	l.edit(layout.StatePath(l.dir(), layout.TimeIndexFile), oldest(2), oldest(42), 0)
	wantRead(t, open(t, l.dir()), req, 1, 2)
}

func TestUnwritableIndexIsCachedInMemory(t *testing.T) {
	l, hidden := newJobLog(t), inJob(jobB)
	testutil.Must(l.t, os.WriteFile(layout.StatePath(l.dir(), layout.SummaryCacheDir), nil, 0o600))
	l.lead(jobA)
	l.lead(jobB)
	l.logLarge(hidden)
	log, err := OpenWithPipes(l.dir())
	testutil.Must(l.t, err)
	wantJobs(t, log, jobA+":1 "+jobB+":2")
	l.edit(l.path, hidden, inJob(jobA), 0)
	wantJobs(t, log, jobA+":1 "+jobB+":2")
	l.work(jobA)
	wantJobs(t, log, jobA+":3 "+jobB+":1")
}
