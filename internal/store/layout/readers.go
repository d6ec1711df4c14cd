package layout

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/statefile"
)

// Names in StateDir that only readers need.
const (
	Jobs      = "jobs"      // where a job begins, if its start record is filtered out or may arrive late
	Starts    = "starts"    // the job of each collector, for when retention has deleted its start record
	Times     = "times"     // the time index, as recorded by the writer
	Index     = "index"     // a directory: readers' cached summaries of the log
	Consumers = "consumers" // a directory: the cursors of durable consumers
)

// maxNotes is the size at which the older half of a notes file is discarded.
const maxNotes = 4 << 20

// AppendNote appends a line of JSON to Jobs, Starts or Times. Several processes may call it at once. Notes are not synced,
// and one that is appended while the file is being halved may be lost. Readers therefore check them against the log files,
// and work without them.
func AppendNote(dir, name string, note any) error {
	line, err := json.Marshal(note)
	if err != nil {
		return err
	}
	f, err := filesystem.OpenFile(State(dir, name), os.O_WRONLY|os.O_CREATE|os.O_APPEND, statefile.ModeShared)
	if err != nil {
		return err
	}
	_, err = f.Write(append([]byte{'\n'}, line...)) // newline first, since the last line may be torn
	size, _ := f.Seek(0, io.SeekEnd)
	err = errors.Join(err, f.Close())
	if err != nil || size < maxNotes {
		return err
	}
	text, err := filesystem.ReadFile(f.Name())
	if err != nil {
		return err
	}
	_, newer, _ := bytes.Cut(text[len(text)/2:], []byte{'\n'})
	return statefile.Save(f.Name(), newer, statefile.ModeShared)
}

// ReadNotes returns the notes that can be read, oldest first.
func ReadNotes[T any](dir, name string) (notes []T) {
	text, _ := filesystem.ReadFile(State(dir, name)) // notes are optional
	for line := range bytes.Lines(text) {
		var note T
		if json.Unmarshal(line, &note) == nil {
			notes = append(notes, note)
		}
	}
	return notes
}
