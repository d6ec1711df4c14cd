// Package statefile saves and loads the small files of a state directory. docs/reference/state-directory.md lists the main ones.
//
// The caller of [Load] decides what happens to a file that is damaged or from a newer version. Most treat it as
// deleted, except for these:
//   - part.json: the verdict is unknown.
//   - input.json: the OTLP input gets a new token, with a warning. A newer version's file prevents the start.
//   - A consumer's checkpoint: the consumer refuses to start.
//   - A file in deaths/: the death is reported from the buffer file. A newer version's file is kept, with a warning.
//   - A token or join/key: an error names the file.
package statefile

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
)

// DirName is the name of the state directory inside a log directory. It is defined here because workers need it and do not
// link package layout.
const DirName = ".logbraid"

// LockName is the name of the file in that directory that the log's writer keeps locked.
const LockName = "lock"

// The modes of state files.
const (
	ModePrivate fs.FileMode = 0o600
	ModeShared  fs.FileMode = 0o640 // readers of the log files need it too
)

var (
	// ErrNewer is returned by Load for a file whose version is higher than the caller's.
	ErrNewer = errors.New("from a newer logbraid")
	// ErrDamaged is returned by Load for a file that cannot be decoded.
	ErrDamaged = errors.New("is damaged")
)

// temporaryPrefix is the name prefix of the temporary file that Save writes and then renames.
const temporaryPrefix = ".new-"

// Save replaces a file atomically. A reader sees the old or the new content, never a partial file, even after a power loss.
// The file belongs to the owner of its directory.
func Save(path string, text []byte, mode fs.FileMode) error {
	return write(path, text, mode, (*os.File).Sync)
}

// SaveUnsynced is Save without the sync, for a file that need not survive a power loss. It ignores the umask, since a process
// that has changed its user may have to read the file.
func SaveUnsynced(path string, text []byte, mode fs.FileMode) error {
	return write(path, text, mode, func(f *os.File) error {
		_ = f.Chmod(mode) // some file systems have no modes
		return nil
	})
}

func write(path string, text []byte, mode fs.FileMode, finish func(*os.File) error) error {
	temporary := filepath.Join(filepath.Dir(path), temporaryPrefix+rand.Text()[:12])
	f, err := filesystem.OpenFile(temporary, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	_, err = f.Write(text)
	err = errors.Join(err, finish(f), f.Close())
	if err == nil {
		err = filesystem.Rename(temporary, path)
	}
	if err != nil {
		_ = os.Remove(temporary)
	}
	return err
}

// SaveText calls Save with ModePrivate.
func SaveText(path, text string) error { return Save(path, []byte(text), ModePrivate) }

// SaveJSON saves state as one line of JSON. state must have a "version" key.
func SaveJSON(path string, state any, mode fs.FileMode) error {
	return saveJSON(path, state, mode, Save)
}

// SaveJSONUnsynced is SaveJSON through [SaveUnsynced].
func SaveJSONUnsynced(path string, state any, mode fs.FileMode) error {
	return saveJSON(path, state, mode, SaveUnsynced)
}

func saveJSON(path string, state any, mode fs.FileMode, save func(string, []byte, fs.FileMode) error) error {
	text, err := json.Marshal(state)
	if err != nil {
		return err
	}
	return save(path, append(text, '\n'), mode)
}

// Load decodes a file written by SaveJSON into state. version is the highest version that the caller supports. A missing
// file is not an error and leaves state unchanged.
func Load(path string, version int, state any) (found bool, err error) {
	text, err := filesystem.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	var head struct{ Version int }
	if json.Unmarshal(text, &head) == nil && head.Version > version {
		return true, fmt.Errorf("%s has version %d, %w", path, head.Version, ErrNewer)
	}
	if err := json.Unmarshal(text, state); err != nil {
		return true, fmt.Errorf("%s %w: %w", path, ErrDamaged, err)
	}
	return true, nil
}

// RemoveStaleTemps removes the temporary files that processes killed during a Save left in dir, once they are an hour old.
func RemoveStaleTemps(dir string) {
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), temporaryPrefix) {
			continue
		}
		if info, err := e.Info(); err == nil && time.Since(info.ModTime()) > time.Hour {
			_ = os.Remove(filepath.Join(dir, e.Name()))
		}
	}
}
