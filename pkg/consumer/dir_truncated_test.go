package consumer

import (
	"bytes"
	"errors"
	"os"
	"testing"

	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// commit starts a writer that makes one commit for each seq.
func (l fileLog) commit(o logdir.FileOptions, run string, seqs ...int) error {
	d, err := logdir.Open(l.t.Context(), l.dir, logdir.Options{})
	if err != nil {
		return err
	}
	f, err := d.File(layout.DefaultLog, o)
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

func TestDirOldestFileDeleted(t *testing.T) {
	l := newFileLog(t)
	oneRecordEach := logdir.FileOptions{RotateSize: int64(len(storedLines("A", 1)))}
	for _, run := range []string{"A", "B", "C"} {
		testutil.Must(l.t, l.commit(oneRecordEach, run, 1))
	}
	l.expect(Config{}, "A1 B1 C1")
	testutil.Must(l.t, os.Remove(layout.RotatedName(l.path, 1)))
	l.expect(Config{}, "gap B1 C1")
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
		if note := source.TruncatedNote(); note != "" {
			t.Error(note)
		}
	}
	testutil.Must(l.t, <-done)
}
