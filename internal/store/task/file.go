package task

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/origin"
)

// PathPrefixVariable is the environment variable that a master sets for a worker without a relay. The path of the worker's file
// is its value, followed by the pid and Suffix.
const PathPrefixVariable = origin.TasksVariable

// Path returns the path of a process's file.
func Path(prefix string, pid int) string { return prefix + strconv.Itoa(pid) + Suffix }

// RelayPrefix returns the path prefix of the files that a relay reads, or "" if relayDir is empty or not owned by this user.
func RelayPrefix(relayDir string) string {
	if relayDir == "" || !ownedByUser(relayDir) {
		return ""
	}
	return DirIn(relayDir) + string(filepath.Separator)
}

// Create returns a Writer with a new file.
func Create(path string) (*Writer, error) {
	w := NewInMemory()
	if err := w.MoveToFile(path); err != nil {
		return nil, err
	}
	return w, nil
}

// Path returns the path of the Writer's file, or "" if the tasks are in memory only.
func (w *Writer) Path() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.path
}

// MoveToFile continues in a new file, and removes the previous one. After an error the Writer is unchanged.
func (w *Writer) MoveToFile(path string) error {
	_ = os.Remove(path) // left by an earlier process with the same pid
	f, err := filesystem.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()
	var mem []byte
	_, err = f.Write(make([]byte, fileSize)) // not sparse, so that a full disk fails now and not as a fault later
	if err == nil {
		err = filesystem.ReserverFor(path).Reserve(f)
	}
	if err == nil && w.locksFile {
		err = lockFile(f)
	}
	if err == nil {
		mem, err = mapFile(f)
	}
	if err != nil {
		return errors.Join(err, os.Remove(path))
	}
	w.moveTo(mem, path)
	return nil
}

// MoveToMemory continues without a file, and removes the file if there is one.
func (w *Writer) MoveToMemory() {
	if w.Path() != "" {
		w.moveTo(make([]byte, fileSize), "")
	}
}

func (w *Writer) moveTo(mem []byte, path string) {
	defer w.recoverAndUnlock(w.lock())
	previous := w.mem
	defer removeFile(previous, w.path)
	w.mem = mem
	w.path = path
	copy(w.mem, previous)
}

// removeFile unmaps a file and removes it, in the order that Windows needs. It does nothing if path is "".
func removeFile(mem []byte, path string) {
	if path != "" {
		_ = unmapFile(mem)
		_ = os.Remove(path)
	}
}
