package ending

import (
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/logbraid/logbraid/internal/store/task"
)

// The Python module leaves two kinds of marks in a StateDir. They are files, and not messages, because an older relay
// ignores files, and because a watched process need not have a pipe.
//
//	PID.asked    empty: its parent has ended it on purpose, and may never reap it
//	PID.ID.cut   the slot of a task that an interrupt has unwound; removed if the record of an exception names the task
const (
	askedSuffix     = ".asked"
	interruptedName = "%d.%d.cut"
)

// TakeAsked reports whether the parent of a process has asked it to end, and removes the mark.
func (d StateDir) TakeAsked(pid int) bool { return os.Remove(d.path(pid, askedSuffix)) == nil }

// An Interrupt is the mark of a task that was cut short while its process still ran.
type Interrupt struct {
	PID  int
	Task uint64 // its ID
	At   time.Time
	path string
}

// Interrupts returns the marks that were not taken yet.
func (d StateDir) Interrupts() (marks []Interrupt) {
	files, _ := os.ReadDir(string(d))
	for _, f := range files {
		var mark Interrupt
		if _, err := fmt.Sscanf(f.Name(), interruptedName, &mark.PID, &mark.Task); err != nil {
			continue
		}
		if info, err := f.Info(); err == nil {
			mark.At, mark.path = info.ModTime(), filepath.Join(string(d), f.Name())
			marks = append(marks, mark)
		}
	}
	return marks
}

// Take returns the task, or nil if the process has removed the mark meanwhile, and removes the mark.
func (i Interrupt) Take() *State {
	table := task.Read(i.path)
	if os.Remove(i.path) != nil {
		return nil
	}
	return StateOf(table, "")
}
