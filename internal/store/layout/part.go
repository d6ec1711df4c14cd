package layout

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/lazyregexp"
	"github.com/logbraid/logbraid/internal/base/machine"
	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/base/verdict"
)

// PartFile is the file in StateDir that holds the directory's verdict.Part. A log that has always been whole has none.
// A partition's next owner saves its predecessor here before it overwrites the handover message. The file is separate from the
// journal because every reader opens it, and it must outlive a rebuild.
// If it is deleted, readers do not warn of a partial log until the collector's next start.
const PartFile = "part.json"

const partVersion = 1

type storedPart struct {
	Version int `json:"version"`
	verdict.Part
}

// LoadPart reads PartFile. Without a usable one, the part has only the ID and location of the directory, or is zero if no
// collector has used the directory.
func LoadPart(dir string) (_ verdict.Part, found bool, err error) {
	var stored storedPart
	found, err = statefile.Load(StatePath(dir, PartFile), partVersion, &stored)
	if found && err == nil {
		return stored.Part, true, nil
	}
	name, _ := readReaderName(dir)
	if name == "" {
		return verdict.Part{}, found, err
	}
	return verdict.Part{ID: name, Location: Location(dir)}, found, err
}

// ReadPart is LoadPart for readers, who may lack access to the state directory. The error is that of a damaged or newer file.
func ReadPart(dir string) (verdict.Part, error) {
	part, found, err := LoadPart(dir)
	if !found {
		return part, nil
	}
	return part, err
}

// SavePart replaces PartFile.
func SavePart(dir string, part verdict.Part) error {
	return statefile.SaveJSON(StatePath(dir, PartFile), storedPart{partVersion, part}, statefile.ModeShared)
}

// Location returns host:directory, which tells a person where to find a log.
func Location(dir string) string {
	if absolute, err := filepath.Abs(dir); err == nil {
		dir = absolute
	}
	return machine.HostName() + ":" + dir
}

// ReaderNamePrefix is the prefix of every reader name.
const ReaderNamePrefix = "log-"

// readerNamePattern matches the content of ReaderNameFile. Anything else is damage, such as the zeros that a power cut leaves,
// and the log gets a new name.
var readerNamePattern = lazyregexp.New(`^` + ReaderNamePrefix + `[\w-]+$`)

// readReaderName returns "" if the log has no name.
func readReaderName(dir string) (string, error) {
	text, err := filesystem.ReadFile(StatePath(dir, ReaderNameFile))
	if errors.Is(err, fs.ErrNotExist) || err == nil && !readerNamePattern.Match(text) {
		return "", nil
	}
	return string(text), err
}

// EnsureReaderName loads or creates the log's name among the readers of a stream. The caller must hold the directory's lock.
func EnsureReaderName(dir string) (string, error) {
	name, err := readReaderName(dir)
	if err == nil && name == "" {
		name = ReaderNamePrefix + rand.Text()[:10]
		err = filesystem.MkdirAll(StatePath(dir), 0o700)
		if err == nil {
			err = statefile.SaveText(StatePath(dir, ReaderNameFile), name)
		}
	}
	if err != nil {
		return "", fmt.Errorf("set up the log's name in the stream: %w", err)
	}
	return name, nil
}
