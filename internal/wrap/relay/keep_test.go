package relay

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/logbraid/logbraid/internal/store/task"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestSnapshotFollowsTasksAndBuffer(t *testing.T) {
	buffer := filepath.Join(t.TempDir(), "w-RUN.ring")
	k := taskKeeper{relayDir: t.TempDir(), bufferPath: func() string { return buffer }}
	testutil.Must(t, os.Mkdir(task.DirIn(k.relayDir), 0o700))
	w, err := task.Create(task.Path(task.DirIn(k.relayDir)+string(filepath.Separator), 7))
	testutil.Must(t, err)
	defer w.MoveToMemory()
	expect := func(want int) {
		t.Helper()
		k.update()
		if tables, sampled := task.ReadWatched(buffer); len(tables) != want || sampled != (want > 0) {
			t.Errorf("got %+v, sampled: %v; want %d from a snapshot", tables, sampled, want)
		}
	}
	entry := w.Begin(0, []byte(`{"trial":3}`))
	expect(1)
	buffer = filepath.Join(t.TempDir(), "recreated.ring")
	expect(1)
	w.End(entry, true)
	expect(0)
}
