package task

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"

	"github.com/logbraid/logbraid/internal/base/filesystem"
)

// PrefixVariable is the environment variable that a master sets for a worker without a relay. The path of the worker's file
// is its value, followed by the pid and Suffix.
const PrefixVariable = "_LOGBRAID_TASKS"

// Path returns the path of a process's file.
func Path(prefix string, pid int) string { return prefix + strconv.Itoa(pid) + Suffix }

// RelayPrefix returns the path prefix of the files that a relay reads, or "" if relayDir is empty or not owned by this user.
func RelayPrefix(relayDir string) string {
	if relayDir == "" || !trusted(relayDir) {
		return ""
	}
	return DirIn(relayDir) + string(filepath.Separator)
}

// Create returns a Writer with a new file, which stays mapped until the process ends.
func Create(path string) (*Writer, error) {
	_ = os.Remove(path) // left by an earlier process with the same pid
	f, err := filesystem.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	var file []byte
	_, err = f.Write(make([]byte, fileSize)) // not sparse, so that a full disk fails now and not as a fault later
	if err == nil {
		file, err = mapFile(f)
	}
	if err != nil {
		return nil, errors.Join(err, os.Remove(path))
	}
	return newWriter(file), nil
}
