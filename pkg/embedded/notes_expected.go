package embedded

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/logbraid/logbraid/internal/base/platform"
	"github.com/logbraid/logbraid/internal/base/statefile"
)

// A standby reports a worker's exit only after its output has ended, which may be long after the leader has drained its
// buffer. An empty file beside the notes makes the leader wait for that report, instead of logging "worker died" first.
const expectedName = "%d-%d.expected" // the process IDs of the worker and its master

// expect announces a note of the process's exit. Call done once that is saved.
func (s notes) expect(pid int) (done func()) {
	path := filepath.Join(s.dir, fmt.Sprintf(expectedName, pid, os.Getpid()))
	_ = os.WriteFile(path, nil, statefile.Private) // without it a death may get two records
	return func() { _ = os.Remove(path) }
}

// expected returns the processes whose exit a living standby will report.
func (s notes) expected() (pids []int) {
	entries, _ := os.ReadDir(s.dir)
	for _, e := range entries {
		var worker, master int
		switch _, err := fmt.Sscanf(e.Name(), expectedName, &worker, &master); {
		case err != nil:
		case platform.Ended(master):
			_ = os.Remove(filepath.Join(s.dir, e.Name()))
		default:
			pids = append(pids, worker)
		}
	}
	return pids
}
