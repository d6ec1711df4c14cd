package consumer

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A fileLog is a log directory that a test writes directly.
type fileLog struct {
	t         *testing.T
	dir, path string
}

func newFileLog(t *testing.T) fileLog {
	dir := filepath.Join(t.TempDir(), "logs.1")
	return fileLog{t, dir, filepath.Join(dir, layout.DefaultLog)}
}

func storedLines(run string, seqs ...int) (text []byte) {
	for _, seq := range seqs {
		text = fmt.Appendf(text, `{"time":"2026-11-21T10:00:00.000000000Z","level":"info","logger":"","msg":"m","app":"a","worker":"w","run":%q,"seq":%d}`+"\n", run, seq)
	}
	return text
}

func (l fileLog) write(run string, seqs ...int) {
	testutil.Must(l.t, os.MkdirAll(filepath.Dir(l.path), 0o700))
	testutil.AppendFile(l.t, l.path, string(storedLines(run, seqs...)))
}

func (l fileLog) rotate(generation uint64) {
	testutil.Must(l.t, os.Rename(l.path, layout.RotatedName(l.path, generation)))
	l.write("")
}

func (l fileLog) start(cfg Config) *Consumer {
	l.t.Helper()
	cfg.Dir = l.dir
	c, err := Start(l.t.Context(), cfg)
	testutil.Must(l.t, err)
	l.t.Cleanup(func() { c.Close() })
	return c
}

// describeNext describes the first n items that a consumer yields.
func describeNext(ctx context.Context, c *Consumer, n int) string {
	var got []string
	for rec, err := range c.Records(ctx) {
		var gap *Gap
		switch {
		case err == nil:
			got = append(got, fmt.Sprint(rec.Run, rec.Seq))
		case !errors.As(err, &gap):
			got = append(got, err.Error())
		case gap.Missed > 0:
			got = append(got, fmt.Sprint("missed:", gap.Missed))
		case gap.Dropped > 0:
			got = append(got, fmt.Sprint("dropped:", gap.Dropped))
		default:
			got = append(got, "gap")
		}
		if len(got) == n {
			break
		}
	}
	return strings.Join(got, " ")
}

// expect runs a consumer to the end of the log.
func (l fileLog) expect(cfg Config, want string) {
	l.t.Helper()
	c := l.start(cfg)
	if got := describeNext(l.t.Context(), c, -1); got != want {
		l.t.Errorf("%q, want %q", got, want)
	}
	testutil.Must(l.t, c.Close())
}

func TestDirYieldsGapsForMissingRecords(t *testing.T) {
	l, durable := newFileLog(t), Config{Durable: "d"}
	l.write("A", 1, 2, 5)
	l.expect(Config{Where: []string{"seq>1", "seq!=5"}}, "A2 dropped:2")
	l.expect(Config{FilterExpr: "seq=1,5 and not seq>1 or seq=2"}, "A1 A2 dropped:2")
	l.expect(durable, "A1 A2 dropped:2 A5")
	l.expect(durable, "")

	l.write("A", 6, 7, 8)
	l.write("B", 1)
	testutil.Must(l.t, os.Remove(l.path)) // as retention would, while no consumer runs
	l.write("A", 9)
	l.write("B", 2)
	l.expect(durable, "gap missed:3 A9 missed:1 B2")

	testutil.Must(l.t, os.WriteFile(l.path, storedLines("A", 9, 10), 0o600)) // a power cut lost B2, which is resent later
	l.write("B", 2, 3)
	l.expect(durable, "A10 B3")

	testutil.Must(l.t, layout.WriteHandlers(l.dir, []layout.FileHandler{{Path: layout.DefaultLog, JSON: true, Main: true, Filter: "level=info"}}))
	l.write("B", 7)
	l.expect(durable, "gap B7")
}

func TestDurableDirConsumerResumesAtAnyRecord(t *testing.T) {
	t.Parallel()
	r, l := rand.New(rand.NewPCG(1, 2)), newFileLog(t)
	l.write("")
	var got, want []string
	c, generation, seq := l.start(Config{Durable: "d"}), uint64(0), 0
	for range 40 {
		if r.IntN(5) == 0 && seq > 0 {
			seq, want = seq+1, append(want, "dropped:1")
		}
		for range 1 + r.IntN(3) {
			seq++
			l.write("A", seq)
			want = append(want, fmt.Sprint("A", seq))
		}
		if r.IntN(4) == 0 {
			generation++
			l.rotate(generation)
		}
		if got = append(got, describeNext(t.Context(), c, 1+r.IntN(3))); r.IntN(2) == 0 {
			testutil.Must(l.t, errors.Join(c.Commit(t.Context()), c.Close()))
			c = l.start(Config{Durable: "d"})
		}
	}
	if all := strings.Join(append(got, describeNext(t.Context(), c, -1)), " "); strings.TrimSpace(all) != strings.Join(want, " ") {
		t.Errorf("%s, want\n%s", all, want)
	}
}

func TestDirFollowsFromBeforeTheLogExists(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newFileLog(t)
		c, got := l.start(Config{Follow: true, Durable: "d"}), make(chan string)
		go func() { got <- describeNext(t.Context(), c, -1) }()
		for n := 1; n <= 3; n++ {
			time.Sleep(time.Second)
			l.write("A", n)
			l.rotate(uint64(n))
		}
		time.Sleep(2 * time.Second)
		crashed := t.TempDir() // what a kill would leave
		testutil.Must(l.t, os.CopyFS(crashed, os.DirFS(layout.StatePath(l.dir, layout.ConsumersDir))))
		testutil.Must(l.t, c.Close())
		if got := <-got; got != "A1 A2 A3" {
			t.Errorf("got records %q, want A1 A2 A3", got)
		}
		l.write("A", 4)
		l.expect(Config{Durable: "d", StateDir: crashed}, "A4")
	})
}

func TestDirReadsOnlyWhatIsCommitted(t *testing.T) {
	l := newFileLog(t)
	d, err := logdir.Open(t.Context(), l.dir, logdir.Options{})
	testutil.Must(l.t, err)
	f, err := d.OpenFile(layout.DefaultLog, logdir.FileOptions{})
	testutil.Must(l.t, err)
	f.Append(storedLines("A", 1, 2))
	testutil.Must(l.t, errors.Join(d.Commit(logdir.Commit{}), d.Close()))
	l.write("A", 3)
	l.expect(Config{}, "A1 A2")
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		l.t = t
		if got := describeNext(ctx, l.start(Config{Follow: true}), -1); got != "A1 A2" {
			t.Errorf("following: got %s, want A1 A2", got)
		}
	})
}

func TestDirStartRejectsInvalidConfig(t *testing.T) {
	l := newFileLog(t)
	l.write("A", 1)
	l.start(Config{Durable: "busy"})
	testutil.WriteFile(l.t, layout.StatePath(l.dir, layout.ConsumersDir, "newer.json"), `{"version":2}`)
	for want, cfg := range map[string]Config{
		"no JSON log":        {Dir: t.TempDir()},
		"; Config.Dir names": {Dir: t.TempDir()},
		"in use":             {Dir: l.dir, Durable: "busy"},
		"delete it":          {Dir: l.dir, Durable: "newer"},
		"Config.StateDir":    {Dir: l.dir, Durable: "d", StateDir: l.path},
		"needs NATS":         {Dir: l.dir, Group: "g"},
		`Where="gain"`:       {Dir: l.dir, Where: []string{"gain"}},
		`FilterExpr: "("`:    {Dir: l.dir, FilterExpr: "(a"},
	} {
		if _, err := Start(t.Context(), cfg); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
}

func TestDirWarnsOfMistypedFilter(t *testing.T) {
	l := newFileLog(t)
	l.write("A", 1, 2)
	for where, want := range map[string]string{"sqe>1": `did you mean \"seq\"`, "msg>1": "is not a number: 2", "seq>5": "", "seq>1": ""} {
		var diagnostics strings.Builder
		describeNext(t.Context(), l.start(Config{Where: []string{where}, Diagnostics: slog.New(slog.NewTextHandler(&diagnostics, nil))}), 10)
		if got := diagnostics.String(); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: %q, want %s", where, got, want)
		}
	}
}

func TestDirRedeliversLastRecordAfterEarlyLoopExit(t *testing.T) {
	l, durable := newFileLog(t), Config{Durable: "d"}
	l.write("A", 1, 2, 3, 4, 5)
	c := l.start(durable)
	if got := describeNext(t.Context(), c, 2) + ", " + describeNext(t.Context(), c, 1); got != "A1 A2, A3" {
		t.Errorf(`two loops of one process: got %q, want "A1 A2, A3"`, got)
	}
	testutil.Must(l.t, c.Close())
	l.expect(durable, "A3 A4 A5")
	l.expect(durable, "")
}

func TestDirManualCommit(t *testing.T) {
	l, manual := newFileLog(t), Config{Durable: "d", ManualCommit: true}
	l.write("A", 1, 2, 3, 4, 5)
	l.expect(manual, "A1 A2 A3 A4 A5")
	c := l.start(manual)
	for rec, err := range c.Records(t.Context()) {
		testutil.Must(l.t, err)
		if rec.Seq == 3 {
			testutil.Must(l.t, c.Commit(t.Context()))
		}
	}
	testutil.Must(l.t, c.Close())
	l.expect(manual, "A4 A5")

	if err := l.start(Config{}).Commit(t.Context()); err == nil {
		t.Error("a commit without Durable succeeds")
	}
	if (Config{Dir: l.dir, ManualCommit: true}).Validate() == nil {
		t.Error("ManualCommit without Durable is valid")
	}
}

// commit starts a writer that makes one commit for each seq.
func (l fileLog) commit(o logdir.FileOptions, run string, seqs ...int) error {
	d, err := logdir.Open(l.t.Context(), l.dir, logdir.Options{})
	if err != nil {
		return err
	}
	f, err := d.OpenFile(layout.DefaultLog, o)
	for i := 0; err == nil && i < len(seqs); i++ {
		f.Append(storedLines(run, seqs[i]))
		err = d.Commit(logdir.Commit{})
	}
	return errors.Join(err, d.Close())
}

func TestDirReportsTruncatedFile(t *testing.T) {
	keep := func(l fileLog, seqs ...int) {
		testutil.Must(l.t, os.WriteFile(l.path, storedLines("A", seqs...), 0o600))
	}
	restart := func(l fileLog) { testutil.Must(l.t, l.commit(logdir.FileOptions{}, "B", 1)) }
	for name, c := range map[string]struct {
		change func(fileLog)
		want   string
	}{
		"cut":                {func(l fileLog) { keep(l, 1, 2, 3) }, "gap A1 A2 A3"},
		"emptied":            {func(l fileLog) { keep(l) }, "gap"},
		"line deleted":       {func(l fileLog) { keep(l, 1, 3, 4) }, "gap A1 dropped:1 A3 A4"},
		"cut, restarted":     {func(l fileLog) { keep(l, 1); restart(l) }, "gap A1 B1"},
		"emptied, restarted": {func(l fileLog) { keep(l); restart(l) }, "gap B1"},
		"cut, rotated":       {func(l fileLog) { keep(l, 1); l.rotate(1) }, "gap A1"},
		"logrotate":          {func(l fileLog) { testutil.Must(l.t, os.Rename(l.path, l.path+".1")); keep(l) }, "A1 A2 A3 A4"},
		"rewritten smaller": {func(l fileLog) {
			testutil.Must(l.t, os.WriteFile(l.path, bytes.ReplaceAll(storedLines("A", 1, 2, 3, 4), []byte(`"m"`), []byte(`""`)), 0o600))
		}, "A1 A2 A3 A4"},
		"killed between entry and bytes": {func(l fileLog) {
			path := layout.StatePath(l.dir, layout.JournalFile)
			text, err := os.ReadFile(path)
			testutil.Must(l.t, err)
			at := bytes.Index(text, []byte(`"lines":4`))
			testutil.Must(l.t, os.Truncate(path, int64(at+bytes.IndexByte(text[at:], '\n')+1)))
			keep(l, 1, 2, 3)
		}, "A1 A2 A3"},
	} {
		t.Run(name, func(t *testing.T) {
			l := newFileLog(t)
			testutil.Must(l.t, l.commit(logdir.FileOptions{}, "A", 1, 2, 3, 4))
			c.change(l)
			l.expect(Config{}, c.want)
		})
	}
}

func TestDirYieldsGapForDeletedOldestFile(t *testing.T) {
	l := newFileLog(t)
	oneRecordEach := logdir.FileOptions{RotateSize: int64(len(storedLines("A", 1)))}
	for _, run := range []string{"A", "B", "C"} {
		testutil.Must(l.t, l.commit(oneRecordEach, run, 1))
	}
	l.expect(Config{}, "A1 B1 C1")
	testutil.Must(l.t, os.Remove(layout.RotatedName(l.path, 1)))
	l.expect(Config{}, "gap B1 C1")
}

// A vanished worker leaves no hole in its run.
func TestDirYieldsGapForVanishedWorker(t *testing.T) {
	l := newFileLog(t)
	testutil.Must(t, l.commit(logdir.FileOptions{}, "A", 1, 2))
	d, err := logdir.Open(t.Context(), l.dir, logdir.Options{})
	testutil.Must(t, err)
	vanished := journal.RunWithID{ID: "A", Run: journal.Run{Subject: "logs.etl.w1", LastSeq: 2, Vanished: true}}
	testutil.Must(t, errors.Join(d.Commit(logdir.Commit{Runs: []journal.RunWithID{vanished}}), d.Close()))
	l.expect(Config{}, "A1 A2 gap")
	l.expect(Config{Filter: record.Filter{Apps: []string{"other"}}}, "")
}

func TestDirReportsNoTruncationDuringWrites(t *testing.T) {
	l := newFileLog(t)
	testutil.Must(l.t, l.commit(logdir.FileOptions{}, "A", 1))
	source, err := reader.Locate(l.dir)
	testutil.Must(l.t, err)
	seqs, done := make([]int, 100), make(chan error, 1)
	for i := range seqs {
		seqs[i] = i + 1
	}
	go func() { done <- l.commit(logdir.FileOptions{RotateSize: 600, KeepFiles: 1}, "B", seqs...) }()
	for len(done) == 0 && !t.Failed() {
		if note := strings.Join(source.AsLog().FileCaveats(), ""); note != "" {
			t.Errorf("got truncation note %q, want none", note)
		}
	}
	testutil.Must(l.t, <-done)
}

func TestDirReadThatIsCutShortYieldsAnError(t *testing.T) {
	l := newFileLog(t)
	l.write("A", 1, 2, 3)
	for _, follow := range []bool{false, true} {
		ctx, cancel := context.WithCancel(t.Context())
		var last error
		for _, err := range l.start(Config{Follow: follow}).Records(ctx) {
			last = err
			cancel()
		}
		cancel()
		if errors.Is(last, context.Canceled) == follow {
			t.Errorf("with Follow %t the loop ended with the error %v", follow, last)
		}
	}
}
