// Package statefile saves and loads the small files of a state directory. docs/reference/formats.md lists them, each with what
// damage or a newer version leads to; the caller of [Load] decides that.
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

// DirName is the state directory's name in a log directory. It stands here for workers, which do not link package layout.
const DirName = ".logbraid"

// The modes of state files.
const (
	Private fs.FileMode = 0o600
	Shared  fs.FileMode = 0o640 // readers of the log files need it too
)

var (
	// ErrNewer comes from Load for a file whose version is above the caller's.
	ErrNewer = errors.New("from a newer logbraid")
	// ErrDamaged comes from Load for a file that is not what the caller has saved.
	ErrDamaged = errors.New("is damaged")
)

// temporaryPrefix begins the name of a file that Save has not finished.
const temporaryPrefix = ".new-"

// Save replaces a file in one step. A reader sees the old text or the new one, never a part, also after a power cut. The
// file belongs to the owner of its directory.
func Save(path string, text []byte, mode fs.FileMode) error {
	temporary := filepath.Join(filepath.Dir(path), temporaryPrefix+rand.Text()[:12])
	f, err := filesystem.OpenFile(temporary, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	_, err = f.Write(text)
	err = errors.Join(err, f.Sync(), f.Close())
	if err == nil {
		err = filesystem.Rename(temporary, path)
	}
	if err != nil {
		_ = os.Remove(temporary)
	}
	return err
}

// SaveText is Save for a private file.
func SaveText(path, text string) error { return Save(path, []byte(text), Private) }

// SaveJSON is Save for one line of JSON. state has a key "version".
func SaveJSON(path string, state any, mode fs.FileMode) error {
	text, err := json.Marshal(state)
	if err != nil {
		return err
	}
	return Save(path, append(text, '\n'), mode)
}

// Load reads what SaveJSON has saved, up to a version. A missing file leaves state as it is, and is no error.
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

// Sweep removes what processes left in a directory that were killed during a Save.
func Sweep(dir string) {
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
