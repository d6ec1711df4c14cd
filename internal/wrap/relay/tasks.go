package relay

import (
	"cmp"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/store/task"
	"github.com/logbraid/logbraid/internal/worker/bridge"
)

// startTaskReporting makes the publisher answer "logbraid tasks" for the watched processes, and warn about stuck tasks. A script
// may set the limit at any time, so the caller must call checkLimit regularly. Without a limit no timer runs.
//
// If the relay is killed, the tasks are named by the process that drains its buffer, unless the buffer directory was
// full or deleted.
//
// Those tasks are exact only if the buffer is on ext4, XFS or tmpfs, and is drained on the same Linux machine
// without a reboot. Otherwise they come from a snapshot that is saved each second, and "errors" shows "last seen".
func (b *inProcessBackend) startTaskReporting(c *childTracker, dir string) (checkLimit func()) {
	pub := bridge.TaskReporterOf(b.pub)
	pub.SetTaskSource(c.currentTasks)
	start := sync.OnceFunc(func() { go c.warnAboutStuckTasks(b.output.Done(), pub, dir) })
	if limit := pub.StuckAfter(); limit > 0 {
		_ = bridge.WriteRelayStuckAfter(dir, limit) // if the disk is full, a Go worker duplicates the warnings
		start()
	}
	return func() {
		if bridge.ReadRelayStuckAfter(dir) > 0 {
			start()
		}
	}
}

func (c *childTracker) warnAboutStuckTasks(done <-chan struct{}, pub bridge.TaskReporter, dir string) {
	var detector bridge.StuckDetector
	for tick := time.Tick(bridge.StuckCheckInterval); ; {
		if limit := cmp.Or(bridge.ReadRelayStuckAfter(dir), pub.StuckAfter()); limit > 0 {
			for _, fields := range detector.Check(c.currentTasks(), limit, time.Now()) {
				pub.WarnStuck(fields)
			}
		}
		select {
		case <-done:
			return
		case <-tick:
		}
	}
}

// copyOnWriteMarker is a file in the relay's directory. If it exists, a Python process maps no file there, and requests a
// file from NewTaskFile instead: it cannot catch the SIGBUS of a full disk.
const copyOnWriteMarker = "copy-on-write"

// NewTaskFile keeps the file open until the process's state is taken, so that it outlives the process.
func (c *childTracker) NewTaskFile(pid int) *os.File {
	c.mu.Lock()
	defer c.mu.Unlock()
	path := task.Path(string(c.stateDir)+string(filepath.Separator), pid)
	_ = os.Remove(path) // left by an earlier process with the same pid
	c.closeTaskFileLocked(pid)
	kept, err := filesystem.CreateInMemory(path)
	if err != nil {
		return nil
	}
	c.taskFiles[pid] = kept
	theirs, _ := filesystem.OpenFile(path, os.O_RDWR, 0)
	return theirs
}

func (c *childTracker) TaskFileCount() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.taskFiles)
}

func (c *childTracker) closeTaskFileLocked(pid int) {
	_ = c.taskFiles[pid].Close() // most processes have none
	delete(c.taskFiles, pid)
}
