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

// Names in StateDir of what only readers need.
const (
	Jobs      = "jobs"      // where each job begins in the files that a filter keeps the start record from
	Times     = "times"     // the time index
	Consumers = "consumers" // a directory: the cursors of durable consumers
)

// maxNotes is the size at which a file of notes loses its older half.
const maxNotes = 4 << 20

// AppendNote adds a line of JSON to Jobs or Times. Only the holder of the directory's lock calls it. Notes are not synced, so
// readers check them against the log files.
func AppendNote(dir, name string, note any) error {
	line, err := json.Marshal(note)
	if err != nil {
		return err
	}
	f, err := filesystem.OpenFile(State(dir, name), os.O_WRONLY|os.O_CREATE|os.O_APPEND, statefile.Shared)
	if err != nil {
		return err
	}
	_, err = f.Write(append([]byte{'\n'}, line...)) // the newline first: the last line may be torn
	size, _ := f.Seek(0, io.SeekEnd)
	if err = errors.Join(err, f.Close()); err != nil || size < maxNotes {
		return err
	}
	text, err := filesystem.ReadFile(f.Name())
	if err != nil {
		return err
	}
	_, newer, _ := bytes.Cut(text[len(text)/2:], []byte{'\n'})
	return statefile.Save(f.Name(), newer, statefile.Shared)
}

// ReadNotes returns the notes that can be read, oldest first.
func ReadNotes[T any](dir, name string) (notes []T) {
	text, _ := filesystem.ReadFile(State(dir, name)) // a reader does without
	for line := range bytes.Lines(text) {
		var note T
		if json.Unmarshal(line, &note) == nil {
			notes = append(notes, note)
		}
	}
	return notes
}
