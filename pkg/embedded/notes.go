package embedded

import (
	"crypto/sha256"
	"encoding/base32"
	"encoding/json"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/wrap/ending"
)

// A note is one half of what the master learns of a worker's end: its buffer was drained, or its process has exited.
//
// Notes make death records exactly-once. A note is on the disk before the buffer file is removed or Exited returns, and
// stays until the record is acknowledged. The record is a run of its own whose id is the note's, so if the next master
// repeats it, the collector sees a seq that it has already committed and does not write it again.
type note struct {
	Version int       `json:"version"`
	ID      string    `json:"id"`
	Time    time.Time `json:"time"`
	App     string    `json:"app"`
	Worker  string    `json:"worker"`
	PID     int       `json:"pid"`
	Run     string    `json:"run,omitempty"`    // that was drained; of an exit, the one that has the process's output
	Fields  string    `json:"fields,omitempty"` // constant fields of the process

	Last      uint64 `json:"last,omitempty"`      // seq of the run
	Recovered uint64 `json:"recovered,omitempty"` // records that were still in its buffer
	Closed    bool   `json:"-"`                   // its publisher was: such a note is not saved

	Tasks    *ending.State `json:"tasks,omitempty"`    // unless a relay had them
	Panicked uint64        `json:"panicked,omitempty"` // ID of the task in the crash output

	Exit   *ending.ProcessEnd `json:"exit,omitempty"`   // nil: the note is of a buffer
	Nested bool               `json:"nested,omitempty"` // a nested master has left it for the leader
	Shown  bool               `json:"-"`                // its record is not for the console
}

// filed reports whether the note's file is its way to the leader. With Config.Share it is, also if that is this master.
func (n note) filed() bool { return n.Exit != nil && (n.Nested || wire.JobOf(n.ID) != "") }

const (
	noteVersion = 1
	noteSuffix  = ".json"
)

// deathRun is the id of the note of a drained run. Draining the buffer again gives the same id.
func deathRun(run string) string {
	sum := sha256.Sum256([]byte("death of " + run))
	return wire.InJob(wire.JobOf(run), base32.StdEncoding.EncodeToString(sum[:])[:wire.RunLen])
}

// notes is the directory of the notes. Like buffer files they are not synced: they outlive a process, not the machine.
type notes struct {
	dir string
	log *slog.Logger
}

func (s notes) path(n *note) string { return filepath.Join(s.dir, n.ID+noteSuffix) }

// save reports whether it could. Without its note a death is still logged, unless the master is killed first. A leader
// may be reading the directory, so the file gets its name when it is whole.
func (s notes) save(n note) bool {
	n.Version = noteVersion
	f, err := filesystem.OpenFile(s.path(&n)+".new", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, statefile.Private)
	if err == nil {
		err = errors.Join(json.NewEncoder(f).Encode(n), f.Close())
	}
	if err == nil {
		err = os.Rename(s.path(&n)+".new", s.path(&n))
	}
	if err != nil {
		s.log.Warn("cannot save how a worker ended", "worker", n.Worker, "error", err)
	}
	return err == nil
}

// hasJob reports whether a note of a job waits.
func (s notes) hasJob(job string) bool {
	entries, _ := os.ReadDir(s.dir)
	return slices.ContainsFunc(entries, func(e os.DirEntry) bool {
		id, ok := strings.CutSuffix(e.Name(), noteSuffix)
		return ok && wire.JobOf(id) == job
	})
}

// remove takes nil for no note. One that stays costs a duplicate, which is not written.
func (s notes) remove(n *note) {
	if n != nil {
		_ = os.Remove(s.path(n))
	}
}

// load returns the notes with the IDs that are wanted, oldest first.
func (s notes) load(wanted func(id string) bool) (all []note) {
	entries, _ := os.ReadDir(s.dir)
	for _, e := range entries {
		id, ok := strings.CutSuffix(e.Name(), noteSuffix)
		if !ok || !wanted(id) {
			continue
		}
		var n note
		path := filepath.Join(s.dir, e.Name())
		switch _, err := statefile.Load(path, noteVersion, &n); {
		case errors.Is(err, statefile.ErrDamaged): // its master was killed while writing it, so the buffer file is still there
			_ = os.Remove(path)
		case err != nil && !errors.Is(err, statefile.ErrNewer):
			s.log.Warn("cannot read how a worker ended", "error", err)
		case n.Version != noteVersion || n.ID != id:
			s.log.Warn("cannot read how a worker ended: another version of logbraid wrote the file", "file", path)
		default:
			all = append(all, n)
		}
	}
	slices.SortFunc(all, func(a, b note) int { return a.Time.Compare(b.Time) })
	return all
}
