package task

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestDrainSkipsProcessThatOutlivesItsRelay(t *testing.T) {
	relay := t.TempDir()
	dir := t.TempDir()
	buffer := filepath.Join(dir, "w-RUN.ring")
	testutil.Must(t, os.Mkdir(DirIn(relay), 0o700))
	testutil.Must(t, AskToKeep(relay, buffer))
	w, err := CreateKept(relay, 7)
	testutil.Must(t, err)
	w.Begin(0, []byte(`{"trial":3}`))

	if tables, _ := ReadWatched(buffer); len(tables) != 0 {
		t.Errorf("got %+v of a running process, want nothing", tables)
	}
	RemoveWatched(buffer)
	RemoveOrphans(dir, ".ring")

	testutil.Must(t, unmapFile(w.mem)) // as its death does
	if tables, sampled := ReadWatched(buffer); len(tables) != 1 || len(tables[0].Open) != 1 || sampled {
		t.Errorf("got %+v, sampled: %v; want the exact task", tables, sampled)
	}
	RemoveOrphans(dir, ".ring")
	if left, _ := os.ReadDir(dir); len(left) != 0 {
		t.Errorf("got the files %v, want none", left)
	}
}
