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
	JobsFile        = "jobs"      // where a job begins, if its start record is filtered out or may arrive late
	JobStartsFile   = "starts"    // the job of each collector, for when retention has deleted its start record
	TimeIndexFile   = "times"     // the time index, as recorded by the writer
	SummaryCacheDir = "index"     // a directory: readers' cached summaries of the log
	ConsumersDir    = "consumers" // a directory: the cursors of durable consumers
)

// maxEntryFileSize is the size at which the older half of a file of entries is discarded.
// That size holds 10,000 entries or more. Without the discarded ones, --since scans that part of the log, and its jobs
// may be listed as "earlier".
const maxEntryFileSize = 4 << 20

// AppendStateEntry appends a line of JSON to JobsFile, JobStartsFile or TimeIndexFile. Several processes may call it at once. Entries are
// not synced, and one that is appended while the file is being halved may be lost. Readers therefore check them against
// the log files, and work without them.
func AppendStateEntry(dir, name string, entry any) error {
	line, err := json.Marshal(entry)
	if err != nil {
		return err
	}
	f, err := filesystem.OpenFile(StatePath(dir, name), os.O_WRONLY|os.O_CREATE|os.O_APPEND, statefile.ModeShared)
	if err != nil {
		return err
	}
	_, err = f.Write(append([]byte{'\n'}, line...)) // newline first, since the last line may be torn
	size, _ := f.Seek(0, io.SeekEnd)
	err = errors.Join(err, f.Close())
	if err != nil || size < maxEntryFileSize {
		return err
	}
	text, err := filesystem.ReadFile(f.Name())
	if err != nil {
		return err
	}
	_, newer, _ := bytes.Cut(text[len(text)/2:], []byte{'\n'})
	return statefile.Save(f.Name(), newer, statefile.ModeShared)
}

// ReadStateEntries returns the entries that can be read, oldest first.
func ReadStateEntries[T any](dir, name string) (entries []T) {
	text, _ := filesystem.ReadFile(StatePath(dir, name)) // entries are optional
	for line := range bytes.Lines(text) {
		var entry T
		if json.Unmarshal(line, &entry) == nil {
			entries = append(entries, entry)
		}
	}
	return entries
}
