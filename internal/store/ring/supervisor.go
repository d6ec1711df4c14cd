package ring

import (
	"errors"
	"os"
	"syscall"
)

// SetDrainsWorkers records in the header whether the owner will drain the ring's directory once more before it ends.
func (r *Ring) SetDrainsWorkers(drains bool) {
	var value uint64
	if drains {
		value = 1
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	_ = r.accessOrSpill(func() { r.setCounter(counterDrainsWorkers, value) }) // Append reports such a failure
}

// OwnerDrainsWorkers reports whether the owner of a file has promised that, and is running on this machine.
func OwnerDrainsWorkers(path string) bool {
	info, stats, err := Stat(path)
	if err != nil || !stats.drainsWorkers || !info.Machine.IsThis() {
		return false
	}
	// The lock alone may be a drainer's, and the process ID alone a later process's.
	return FileStatus{Path: path, Info: info, Stats: stats}.InUse() && processExists(info.PID)
}

func processExists(pid int) bool {
	p, err := os.FindProcess(pid)
	if err != nil {
		return false
	}
	defer func() { _ = p.Release() }()
	return !errors.Is(p.Signal(syscall.Signal(0)), os.ErrProcessDone)
}
