package ending

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/store/task"
)

// The Python module leaves three kinds of marker files in a StateDir. They are files rather than messages because a
// watched process may have no pipe.
//
//	PID.asked    empty; its parent terminated it on purpose, and may never reap it
//	PID.signal   the number of the INT, TERM or HUP that it is raising to end itself; removed if it survives
//	PID.ID.cut   the slot of a task that an interrupt unwound; removed if an exception's record names the task
//
// The last ends in cancelledSuffix if asyncio cancelled the task.
const (
	stopRequestSuffix   = ".asked"
	raisedSignalSuffix  = ".signal"
	cancelledSuffix     = "-cancelled"
	interruptFileFormat = "%d.%d.cut"
)

// TakeStopRequest reports whether a process's parent asked it to exit, and removes the marker file.
func (d StateDir) TakeStopRequest(pid int) bool {
	return os.Remove(d.path(pid, stopRequestSuffix)) == nil
}

// TakeRaisedSignal returns the ending of a process that has ended itself with a signal, or nil. It removes the marker file.
func (d StateDir) TakeRaisedSignal(pid int) *ProcessEnd {
	number, err := strconv.Atoi(string(d.readTail(pid, raisedSignalSuffix)))
	if err != nil {
		return nil
	}
	_ = os.Remove(d.path(pid, raisedSignalSuffix)) // on error, it is removed with the directory
	return ofSignal(number)
}

// An InterruptMarker is the marker file of a task that was cut short while its process was still running.
type InterruptMarker struct {
	PID    int
	TaskID uint64 // its ID
	At     time.Time
	path   string

	Cancelled bool // by asyncio, shortly before Ctrl-C ended the program; it may have had another reason
}

// ListInterrupts returns the markers that have not been taken yet.
func (d StateDir) ListInterrupts() (markers []InterruptMarker) {
	files, _ := os.ReadDir(string(d))
	for _, f := range files {
		marker := InterruptMarker{Cancelled: strings.HasSuffix(f.Name(), cancelledSuffix)}
		if _, err := fmt.Sscanf(f.Name(), interruptFileFormat, &marker.PID, &marker.TaskID); err != nil {
			continue
		}
		if info, err := f.Info(); err == nil {
			marker.At, marker.path = info.ModTime(), filepath.Join(string(d), f.Name())
			markers = append(markers, marker)
		}
	}
	return markers
}

// Take returns the task and removes the marker file. It returns nil if the process has removed the file in the meantime.
func (i InterruptMarker) Take() *State {
	table := task.Read(i.path)
	if os.Remove(i.path) != nil {
		return nil
	}
	return StateOf(table, "")
}
