package task

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/statefile"
)

// Tasks that no surviving parent may read are kept next to a buffer file, for its drainer:
//
//	BUFFER.tasks            of the buffer's owner, a Go worker on its own
//	BUFFER.PID.tasks        of a process that the owner, a relay, watches; the relay's directory has a link to it
//	BUFFER.snapshot.tasks   of the relay's other processes; see snapshot.go
//
// A watched process may outlive its relay, so it locks its file for as long as it has it mapped.
// python/logbraid/_tasks/_kept_table.py does the same.
const (
	keptSuffix = ".tasks"

	// bufferPathFile, in a relay's directory, holds BUFFER if processes should keep their tasks next to it.
	bufferPathFile = "keep-tasks"
)

// OwnerPath returns the path of the task file of a buffer file's owner.
func OwnerPath(buffer string) string { return buffer + keptSuffix }

func watchedPath(buffer string, pid int) string { return buffer + "." + strconv.Itoa(pid) + keptSuffix }

// AskToKeep makes a relay's processes create their files next to a buffer file, whose path must be absolute.
func AskToKeep(relayDir, buffer string) error {
	return statefile.SaveUnsynced(filepath.Join(relayDir, bufferPathFile), []byte(buffer), 0o600)
}

// CreateKept returns a Writer whose file is next to the buffer of the relay with that directory. It fails if the relay has
// not asked for that.
func CreateKept(relayDir string, pid int) (*Writer, error) {
	buffer, err := os.ReadFile(filepath.Join(relayDir, bufferPathFile))
	if err != nil {
		return nil, err
	}
	w := NewInMemory()
	w.locksFile = true
	if err := w.MoveToFile(watchedPath(string(buffer), pid)); err != nil {
		return nil, err
	}
	link := Path(DirIn(relayDir)+string(filepath.Separator), pid)
	_ = os.Remove(link) // left by an earlier process with the same pid
	if err := os.Symlink(w.Path(), link); err != nil {
		w.MoveToMemory()
		return nil, err
	}
	return w, nil
}

// IsLinked reports whether path is a link to a file next to that buffer file.
func IsLinked(path, buffer string) bool {
	target, _ := os.Readlink(path)
	return strings.HasPrefix(target, buffer+".")
}

// RemoveLinked removes the file next to a buffer that path is a link to, if it is one.
func RemoveLinked(path string) {
	if target, _ := os.Readlink(path); strings.HasSuffix(target, keptSuffix) {
		_ = os.Remove(target) // or RemoveOrphans does
	}
}

// ReadWatched returns the tasks of the processes that have ended with the relay that owned a buffer file. sampled reports
// that some are from its snapshot.
func ReadWatched(buffer string) (tables []Table, sampled bool) {
	tables = readSnapshot(buffer)
	sampled = len(tables) > 0
	for _, path := range listWatched(buffer) {
		if !isInUse(path) {
			tables = append(tables, Read(path))
		}
	}
	return tables, sampled
}

// RemoveWatched removes the files that [ReadWatched] reads. [RemoveOrphans] removes those that it leaves.
func RemoveWatched(buffer string) {
	_ = os.Remove(snapshotPath(buffer))
	for _, path := range listWatched(buffer) {
		removeUnused(path)
	}
}

// RemoveOrphans removes the unused task files in dir whose buffer file is gone.
func RemoveOrphans(dir, bufferSuffix string) {
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		buffer, _, found := strings.CutLast(e.Name(), bufferSuffix+".")
		if !found || !strings.HasSuffix(e.Name(), keptSuffix) || !e.Type().IsRegular() {
			continue
		}
		if _, err := os.Lstat(filepath.Join(dir, buffer+bufferSuffix)); errors.Is(err, fs.ErrNotExist) {
			removeUnused(filepath.Join(dir, e.Name()))
		}
	}
}

func listWatched(buffer string) (paths []string) {
	entries, _ := os.ReadDir(filepath.Dir(buffer))
	for _, e := range entries {
		rest, ours := strings.CutPrefix(e.Name(), filepath.Base(buffer)+".")
		number, isTasks := strings.CutSuffix(rest, keptSuffix)
		if !ours || !isTasks || !e.Type().IsRegular() {
			continue
		}
		if pid, err := strconv.Atoi(number); err == nil {
			paths = append(paths, watchedPath(buffer, pid))
		}
	}
	return paths
}

func removeUnused(path string) {
	if !isInUse(path) {
		_ = os.Remove(path) // or the next drain does
	}
}

func isInUse(path string) bool {
	f, err := filesystem.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	return filesystem.PlainLock.HeldExclusively(f)
}

// lockFile takes a lock that lasts until the new file is both closed and unmapped. Only on Linux does a mapping hold a lock.
func lockFile(f *os.File) error {
	if runtime.GOOS != "linux" {
		return errors.ErrUnsupported
	}
	locked, err := filesystem.PlainLock.Try(f, true)
	if !locked && err == nil {
		return filesystem.ErrLocked
	}
	return err
}
