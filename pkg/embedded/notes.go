package embedded

import (
	"crypto/sha256"
	"encoding/base32"
	"encoding/json"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
)

// A note is one half of what the master learns of a worker's end: its buffer was drained, or its process has exited.
//
// Notes make death records exactly-once. A note is on the disk before the buffer file is removed or Exited returns, and
// stays until the record is acknowledged. The record is a run of its own whose id is the note's, so the collector
// takes a successor's repetition for a duplicate (I4).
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

	Exit *exit `json:"exit,omitempty"` // nil: the note is of a buffer
}

const (
	noteVersion = 1
	noteSuffix  = ".json"
)

// deathRun is the id of the note of a drained run. Whoever drains the buffer again arrives at the same.
func deathRun(run string) string {
	sum := sha256.Sum256([]byte("death of " + run))
	return base32.StdEncoding.EncodeToString(sum[:])[:wire.RunLen]
}

// notes is the directory of the notes. Like buffer files they are not synced: they outlive a process, not the machine.
type notes struct {
	dir string
	log *slog.Logger
}

func (s notes) path(n *note) string { return filepath.Join(s.dir, n.ID+noteSuffix) }

// save does not fail: without its note a death is still logged, unless the master is killed first.
func (s notes) save(n note) {
	n.Version = noteVersion
	text, err := json.Marshal(n)
	if err == nil {
		err = os.WriteFile(s.path(&n), text, 0o600)
	}
	if err != nil {
		s.log.Warn("cannot save how a worker ended", "worker", n.Worker, "error", err)
	}
}

// remove takes nil for no note. One that stays costs a duplicate, which is not written.
func (s notes) remove(n *note) {
	if n != nil {
		_ = os.Remove(s.path(n))
	}
}

// load returns what earlier masters have left, oldest first.
func (s notes) load() (all []note) {
	entries, _ := os.ReadDir(s.dir)
	for _, e := range entries {
		id, ok := strings.CutSuffix(e.Name(), noteSuffix)
		if !ok {
			continue
		}
		var n note
		path := filepath.Join(s.dir, e.Name())
		switch text, err := os.ReadFile(path); {
		case err != nil:
			s.log.Warn("cannot read how a worker ended", "error", err)
		case !json.Valid(text): // its master was killed while writing it, so the buffer file is still there
			_ = os.Remove(path)
		case json.Unmarshal(text, &n) != nil || n.Version != noteVersion || n.ID != id:
			s.log.Warn("cannot read how a worker ended: another version of logbraid wrote the file", "file", path)
		default:
			all = append(all, n)
		}
	}
	slices.SortFunc(all, func(a, b note) int { return a.Time.Compare(b.Time) })
	return all
}
