package layout

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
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
	f, err := os.OpenFile(State(dir, name), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o640)
	if err != nil {
		return err
	}
	_, err = f.Write(append([]byte{'\n'}, line...)) // the newline first: the last line may be torn
	size, _ := f.Seek(0, io.SeekEnd)
	if err = errors.Join(err, f.Close()); err != nil || size < maxNotes {
		return err
	}
	text, err := os.ReadFile(f.Name())
	if err != nil {
		return err
	}
	_, newer, _ := bytes.Cut(text[len(text)/2:], []byte{'\n'})
	return replaceFile(f.Name(), newer)
}

// ReadNotes returns the notes that can be read, oldest first.
func ReadNotes[T any](dir, name string) (notes []T) {
	text, _ := os.ReadFile(State(dir, name)) // a reader does without
	for line := range bytes.Lines(text) {
		var note T
		if json.Unmarshal(line, &note) == nil {
			notes = append(notes, note)
		}
	}
	return notes
}

// SaveJSON replaces a file by v, in one step and synced. It makes the directory again if somebody has removed the log.
func SaveJSON(path string, v any) error {
	text, err := json.Marshal(v)
	if err = errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o700)); err != nil {
		return err
	}
	return replaceFile(path, append(text, '\n'))
}
