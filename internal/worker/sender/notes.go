package sender

import (
	"cmp"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/pkg/natsserver"
)

// A Note tells a wrapper about a run of its command that publishes by itself. A wrapper with a remote log has no collector
// that could count the run's records. Notes are files in the directory of the wrapper's relay. A run that has lost nothing
// removes its note at its end.
//
// I/O errors are ignored: the worker also reports its losses itself, and the log counts its drops.
type Note struct {
	Run     string
	Log     string // see LogName
	Buffer  string // the file that has the run's waiting records, or ""
	Dropped uint64
	Lost    uint64 // neither acknowledged nor in that file when the run was closed
	Closed  bool
}

// notePrefix begins the name of a note's file, and has the version of its format.
const notePrefix = "note1-"

// LogName returns the value of Note.Log for a server and prefix.
func LogName(server natsserver.Config, prefix string) string {
	return cmp.Or(prefix, wire.DefaultPrefix) + "," + natsconn.RedactedAddress(server)
}

// Save stores the note in a relay's directory. It does nothing if relayDir is "".
func (n Note) Save(relayDir string) {
	if relayDir == "" {
		return
	}
	path := filepath.Join(relayDir, notePrefix+n.Run)
	if n.Closed && n.Buffer == "" && n.Dropped+n.Lost == 0 {
		_ = os.Remove(path)
		return
	}
	text, _ := json.Marshal(n) // strings and numbers cannot fail
	_ = os.WriteFile(path, text, 0o600)
}

func readNote(path string) (n Note, ok bool) {
	text, err := filesystem.ReadFile(path)
	return n, err == nil && json.Unmarshal(text, &n) == nil
}

// ReadNotes returns the notes in a relay's directory. It takes the drops from the buffer files that still exist, because a
// killed worker's note may be out of date.
func ReadNotes(relayDir string) (notes []Note) {
	entries, _ := os.ReadDir(relayDir)
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), notePrefix) {
			continue
		}
		n, ok := readNote(filepath.Join(relayDir, e.Name()))
		if !ok {
			continue
		}
		if _, stats, err := ring.Stat(n.Buffer); err == nil {
			n.Dropped = stats.TotalDropped()
		}
		notes = append(notes, n)
	}
	return notes
}

// CloseNote completes the note of a dead worker whose buffer has been delivered, if the relay's directory has one.
func CloseNote(relayDir string, run Run) {
	if relayDir == "" {
		return
	}
	if n, ok := readNote(filepath.Join(relayDir, notePrefix+run.Run)); ok {
		Note{Run: n.Run, Log: n.Log, Dropped: max(n.Dropped, run.Dropped), Lost: n.Lost, Closed: true}.Save(relayDir)
	}
}
