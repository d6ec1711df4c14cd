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
