package ending

import (
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/store/task"
)

// A Go panic unwinds its tasks before it is known to be fatal. Such a task is blamed only if the trace that the runtime
// then prints passes through it. A relay finds that trace in standard error, and a master in the crash output.

// NotePanic takes a fatal stack trace that some process has printed, and marks the task in it for [StateDir.Take].
func (d StateDir) NotePanic(trace string) {
	ref := task.InStack(trace)
	recovered := strings.Contains(trace, "runtime/debug.Stack(") && !strings.Contains(trace, "\tgoroutine ") // unless it is quoted in a later panic
	if ref.ID() != 0 && !recovered {
		task.MarkFatal(d.path(ref.PID(), contextSuffix), ref.ID())
	}
}

// Blame names the unwound task with this ID as the cause of the death, if there is one. s may be nil.
func (s *State) Blame(id uint64) {
	if s == nil || !slices.ContainsFunc(s.Unwound, func(t task.Task) bool { return t.ID == id }) {
		return
	}
	s.acquit()
	s.Panicked, s.Bystanders = true, s.Tasks
	outer := id
	for _, t := range slices.Backward(s.Unwound) {
		if t.ID == id {
			s.setTasks([]task.Task{t})
		}
		if t.ID == outer {
			outer = t.Outer
		}
	}
	// An enclosing task is still open if it runs in another goroutine. Its fields are among the blamed task's.
	s.Bystanders = slices.DeleteFunc(s.Bystanders, func(t task.Task) bool { return t.ID == outer })
}

// HasUnwound reports whether a stack trace could still name a task. s may be nil.
func (s *State) HasUnwound() bool { return s != nil && len(s.Unwound) > 0 }

// BystanderTasks returns the tasks that another one's panic has cut short, or nil. s may be nil.
func (s *State) BystanderTasks() *State {
	if s == nil || !s.Panicked {
		return nil
	}
	return &State{Tasks: s.Bystanders, More: s.More}
}

// acquit undoes Blame: the program printed the trace itself, and went on.
func (s *State) acquit() {
	if s.Panicked {
		s.setTasks(s.Bystanders)
		s.Panicked, s.Bystanders = false, nil
	}
}

// MayBePanic reports whether the Go runtime ends a process like this after a panic; with GOTRACEBACK=crash it aborts.
func (e *ProcessEnd) MayBePanic() bool { return e.Status == 2 || e.Signal == "SIGABRT" }
