package embedded

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/base/platform"
	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/worker/ending"
)

// An exitState is one half of what the master learns of a worker's end: its buffer was drained, or its process has exited.
//
// Exit states make death records exactly-once. One is on the disk before the buffer file is removed or Exited returns, and
// stays until the record is acknowledged. The record is a run of its own with the state's ID, so if the next master
// repeats it, the collector sees a seq that it has already committed and does not write it again.
type exitState struct {
	Version int       `json:"version"`
	ID      string    `json:"id"`
	Time    time.Time `json:"time"`
	App     string    `json:"app"`
	Worker  string    `json:"worker"`
	PID     int       `json:"pid"`
	Host    string    `json:"host,omitempty"`
	Run     string    `json:"run,omitempty"`    // that was drained; of an exit, the one that has the process's output
	Fields  string    `json:"fields,omitempty"` // constant fields of the process

	LastSeq   uint64 `json:"last,omitempty"`      // seq of the run
	Recovered uint64 `json:"recovered,omitempty"` // records that were still in its buffer
	Closed    bool   `json:"-"`                   // its publisher was closed; such a state is not saved

	Tasks        *ending.State `json:"tasks,omitempty"`    // unless a relay had them
	PanickedTask uint64        `json:"panicked,omitempty"` // ID of the task in the crash output

	Exit   *ending.ProcessEnd `json:"exit,omitempty"`   // nil for a drained buffer
	Nested bool               `json:"nested,omitempty"` // a nested master has left it for the leader
	Shown  bool               `json:"-"`                // its record is not for the console
}

// isReportedViaFile reports whether the state reaches the leader through its file. With Config.Share it does, even in
// the leader's own job.
func (s exitState) isReportedViaFile() bool {
	return s.Exit != nil && (s.Nested || wire.JobOf(s.ID) != "")
}

const (
	exitStateVersion = 1
	exitSuffix       = ".json"
)

// exitStore is the directory of the exit states. Like buffer files they are not synced: they outlive a process, not the machine.
type exitStore struct {
	dir string
	log *slog.Logger
}

func (s exitStore) path(n *exitState) string { return filepath.Join(s.dir, n.ID+exitSuffix) }

// save reports whether the file was written. Without it a death is still logged, unless the master is killed first. A
// leader may be reading the directory, so the file is renamed into place.
func (s exitStore) save(n exitState) bool {
	n.Version = exitStateVersion
	err := statefile.SaveJSONUnsynced(s.path(&n), n, statefile.ModePrivate)
	if err != nil {
		s.log.Warn("cannot save how a worker ended", "worker", n.Worker, "error", err)
	}
	return err == nil
}

// hasJob reports whether a job has an exit state that is not logged yet.
func (s exitStore) hasJob(job string) bool {
	entries, _ := os.ReadDir(s.dir)
	return slices.ContainsFunc(entries, func(e os.DirEntry) bool {
		id, ok := strings.CutSuffix(e.Name(), exitSuffix)
		return ok && wire.JobOf(id) == job
	})
}

// remove ignores nil. A file that stays causes a resend, which the collector deduplicates.
func (s exitStore) remove(n *exitState) {
	if n != nil {
		_ = os.Remove(s.path(n))
	}
}

// load returns the states with the wanted IDs, oldest first.
func (s exitStore) load(wanted func(id string) bool) (all []exitState) {
	entries, _ := os.ReadDir(s.dir)
	for _, e := range entries {
		id, ok := strings.CutSuffix(e.Name(), exitSuffix)
		if !ok || !wanted(id) {
			continue
		}
		var n exitState
		path := filepath.Join(s.dir, e.Name())
		switch _, err := statefile.Load(path, exitStateVersion, &n); {
		case errors.Is(err, statefile.ErrDamaged): // its master was killed while writing it, so the buffer file is still there
			_ = os.Remove(path)
		case err != nil && !errors.Is(err, statefile.ErrNewer):
			s.log.Warn("cannot read how a worker ended", "error", err)
		case n.Version != exitStateVersion || n.ID != id:
			s.log.Warn("cannot read how a worker ended: another version of logbraid wrote the file", "file", path)
		default:
			all = append(all, n)
		}
	}
	slices.SortFunc(all, func(a, b exitState) int { return a.Time.Compare(b.Time) })
	return all
}

// A standby reports a worker's exit only after its output has ended, which may be long after the leader has drained its
// buffer. An empty file beside the exit states makes the leader wait for that report, instead of logging "worker died" first.
const pendingExitFileFormat = "%d-%d.expected" // the process IDs of the worker and its master

// markExitPending announces the process's exit state. Call done once that is saved.
func (s exitStore) markExitPending(pid int) (done func()) {
	path := filepath.Join(s.dir, fmt.Sprintf(pendingExitFileFormat, pid, os.Getpid()))
	_ = os.WriteFile(path, nil, statefile.ModePrivate) // without it a death may get two records
	return func() { _ = os.Remove(path) }
}

// listPendingExits returns the processes whose exit a running standby will report.
func (s exitStore) listPendingExits() (pids []int) {
	entries, _ := os.ReadDir(s.dir)
	for _, e := range entries {
		var worker, master int
		switch _, err := fmt.Sscanf(e.Name(), pendingExitFileFormat, &worker, &master); {
		case err != nil:
		case platform.ProcessExited(master):
			_ = os.Remove(filepath.Join(s.dir, e.Name()))
		default:
			pids = append(pids, worker)
		}
	}
	return pids
}
