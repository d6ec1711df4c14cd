package task

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"

	"github.com/logbraid/logbraid/internal/base/filesystem"
)

// PrefixVariable is set by a master for a worker that has no relay of its own. The worker's file is at its value,
// followed by the pid and Suffix.
const PrefixVariable = "_LOGBRAID_TASKS"

// Path returns the path of a process's file.
func Path(prefix string, pid int) string { return prefix + strconv.Itoa(pid) + Suffix }

// RelayPrefix returns the prefix of the files that a relay reads, or "" if there is no such relay of this account.
func RelayPrefix(relayDir string) string {
	if relayDir == "" || !trusted(relayDir) {
		return ""
	}
	return DirIn(relayDir) + string(filepath.Separator)
}

// Create returns a Writer with a new file, which stays mapped until the process ends.
func Create(path string) (*Writer, error) {
	_ = os.Remove(path) // of an earlier process with this pid
	f, err := filesystem.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	var file []byte
	_, err = f.Write(make([]byte, fileSize)) // not sparse, so that a full disk shows now
	if err == nil {
		file, err = mapFile(f)
	}
	if err != nil {
		return nil, errors.Join(err, os.Remove(path))
	}
	return newWriter(file), nil
}
