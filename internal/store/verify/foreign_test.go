//go:build unix

package verify

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

var (
	mainHandler = layout.FileHandler{Path: layout.DefaultLog, JSON: true, Main: true}
	textHandler = layout.FileHandler{Path: "app.log"}
)

// startIn starts a writer in an existing directory. The fixture's file is that of the first handler.
func startIn(t *testing.T, path string, handlers ...layout.FileHandler) *fixture {
	o := logdir.Options{Sync: logdir.SyncNever, Retention: map[string]logdir.FileOptions{}}
	for _, h := range handlers {
		o.Retention[h.Path] = logdir.FileOptions{}
	}
	dir, err := logdir.Open(t.Context(), path, o)
	testutil.Must(t, err)
	t.Cleanup(func() { dir.Close() })
	file, err := dir.OpenFile(handlers[0].Path, logdir.FileOptions{RotateSize: int64(len(lines(w1, 1, 10)))})
	testutil.Must(t, err)
	testutil.Must(t, dir.SaveHandlers(handlers))
	return &fixture{T: t, path: path, dir: dir, file: file}
}

func TestOtherLoggersFileIsNoEarlierStart(t *testing.T) {
	for _, name := range []string{"app.log", "app.log.1", "app.jsonl"} {
		dir := t.TempDir()
		testutil.WriteFile(t, filepath.Join(dir, name), "an older line\n")
		startIn(t, dir, mainHandler, textHandler)
		handlers, _ := layout.ReadHandlers(dir)
		if len(handlers) != 2 || handlers[0].ConfigChanged || handlers[1].ConfigChanged {
			t.Errorf("with %s: got %+v, want two unchanged handlers", name, handlers)
		}
	}
}

func TestEarlierStartWithOnlyTextIsFoundWithoutList(t *testing.T) {
	s := startIn(t, t.TempDir(), textHandler)
	s.commit(w1, "text\n", logdir.Run{LastSeq: 1, Ended: true})
	testutil.Must(t, s.dir.Close())
	testutil.Must(t, os.Remove(layout.StatePath(s.path, "outputs.json")))
	startIn(t, s.path, mainHandler, textHandler)
	if handlers, _ := layout.ReadHandlers(s.path); !handlers[0].ConfigChanged {
		t.Errorf("got %+v, want a JSON handler that lacks earlier records", handlers)
	}
}

func TestFilesFromBeforeFirstStartAreNoFinding(t *testing.T) {
	main := mainHandler
	main.Filter = "level=info" // so that the other logs are checked too
	handlers := []layout.FileHandler{main, {Path: "{worker}.log"}, {Path: "errors.jsonl", JSON: true, Filter: "level=error"}}
	for _, names := range [][]string{
		{"app.jsonl.202611"},
		{"app.jsonl.202512", "app.jsonl.202601"},
		{"app.jsonl.1", "app.jsonl-20261225"},
		{"billing.log", "billing.log.202611"},
		{"errors.jsonl", "errors.jsonl.202611"},
	} {
		t.Run(names[0], func(t *testing.T) {
			dir := t.TempDir()
			for _, name := range names {
				testutil.WriteFile(t, filepath.Join(dir, name), "an older line\n")
			}
			startIn(t, dir, handlers...).writeShortRuns()
			expectVerdict(t, "complete", Options{}, dir)

			for _, name := range names {
				testutil.Must(t, os.Remove(filepath.Join(dir, name)))
			}
			s := startIn(t, dir, handlers...)
			testutil.Must(t, s.dir.Close())
			expectVerdict(t, "complete", Options{}, dir)

			ours := testutil.Value(layout.ListRotated(s.generation(0)))
			testutil.Must(t, os.Remove(ours[0].Path))
			expectVerdict(t, "incomplete: 10 records missing from the log files; 1 log file", Options{}, dir)
		})
	}
}

func TestOtherProgramsLinesAroundOursAreNotTorn(t *testing.T) {
	dir := t.TempDir()
	path := testutil.WriteFile(t, filepath.Join(dir, layout.DefaultLog), "an older line\n")
	s := startIn(t, dir, mainHandler)
	s.commit(w1, lines(w1, 1, 2), logdir.Run{LastSeq: 2, Ended: true})
	testutil.Must(t, s.dir.Close())
	if got, want := testutil.ReadFile(t, path), "an older line\n"+lines(w1, 1, 2); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	expectVerdict(t, "complete", Options{}, dir)

	testutil.AppendFile(t, path, "a later line\nand half of one")
	expectVerdict(t, "incomplete: 2 lines", Options{}, dir) // the handler still has the file
	s = startIn(t, dir, layout.FileHandler{Path: "new.jsonl", JSON: true, Main: true})
	testutil.Must(t, s.dir.Close())
	expectVerdict(t, "complete", Options{}, dir)
}
