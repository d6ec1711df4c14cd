//go:build unix

package changes

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/long"
)

// A cron job is killed on every start, while the server is unreachable. Each of its buffers takes only a few KiB of disk,
// and is removed once delivered.
func TestBuffersOfKilledRunsDoNotFillDisk(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	r := newRig(t, "direct", "app", "")
	buffers := t.TempDir()
	const starts = 7
	for i := range starts {
		leaveBuffer(t, r.ledgers, buffers, "cron", fmt.Sprint("start", i%3), 1, unusable(r.server.URL))
	}
	used := int64(0)
	err := filepath.WalkDir(buffers, func(path string, _ fs.DirEntry, err error) error {
		var st syscall.Stat_t
		if err == nil {
			err = syscall.Stat(path, &st)
		}
		used += st.Blocks * 512
		return err
	})
	if t.Logf("%d buffers take %d KiB", len(ringsIn(buffers)), used>>10); err != nil || used > starts*64<<10 {
		t.Errorf("%d bytes for %d records, %v", used, starts, err)
	}
	runSuccessor(t, buffers, "cron", "next", 0, "LOGBRAID_NATS_URL="+r.server.URL)
	if left, _ := filepath.Glob(filepath.Join(buffers, "*")); len(left) > 0 {
		t.Errorf("left after the delivery: %v", left)
	}
	r.finish()
}

// This version delivers a buffer left by an older worker. The test needs the old commands, in TEST_OLD_COMMANDS.
func TestBufferOfOlderVersion(t *testing.T) {
	old := os.Getenv("TEST_OLD_COMMANDS")
	if old == "" {
		t.Skip("TEST_OLD_COMMANDS names no directory with the commands of an older version")
	}
	t.Parallel()
	r := newRig(t, "direct", "app", "")
	buffers := t.TempDir()
	leaveBufferWith(t, filepath.Join(old, "collector"), r.ledgers, buffers, "etl", "old", 1000)
	runSuccessor(t, buffers, "etl", "new", 0, "LOGBRAID_NATS_URL="+r.server.URL)
	r.finish()
}
