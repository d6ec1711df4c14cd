package relay

import (
	"os"
	"path/filepath"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/store/task"
)

// A relay that sends to a server keeps the open tasks next to its buffer file, so that they survive a kill. On Linux with ext4,
// XFS or tmpfs, each process maps a file for them, since a system call for each task would make the program wait for the disk.
// On other file systems, a store to a mapping can raise SIGBUS when the disk is full. There the relay saves a snapshot each second.

// copyOnWriteMarker is a file in the relay's directory. If it exists, a Python process maps no file there, and requests a
// file from NewTaskFile instead: Python cannot catch the SIGBUS of a full disk.
const copyOnWriteMarker = "copy-on-write"

// NewTaskFile creates a file in memory for the tasks of a process, and returns a descriptor to send to that process. The
// tracker keeps a second descriptor until it has taken the process's state, so that the file outlives the process.
//
// After an error, usually for lack of descriptors, NewTaskFile returns nil. The process then warns that its tasks are
// not watched, so the relay does not report the error too.
func (c *childTracker) NewTaskFile(pid int) *os.File {
	c.mu.Lock()
	defer c.mu.Unlock()
	path := task.Path(string(c.stateDir)+string(filepath.Separator), pid)

	// An earlier process with the same pid may have left a file. If that cannot be removed, CreateInMemory fails.
	_ = os.Remove(path)
	c.closeTaskFileLocked(pid)

	ours, err := filesystem.CreateInMemory(path)
	if err != nil {
		return nil
	}
	c.taskFiles[pid] = ours
	theirs, err := filesystem.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return nil
	}
	return theirs
}

// TaskFileCount returns the number of descriptors that the tracker keeps open for task files.
func (c *childTracker) TaskFileCount() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.taskFiles)
}

func (c *childTracker) closeTaskFileLocked(pid int) {
	if f, ok := c.taskFiles[pid]; ok {
		_ = f.Close() // a file in memory has nothing to flush
		delete(c.taskFiles, pid)
	}
}
