package embedded

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/base/platform"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/task"
	"github.com/logbraid/logbraid/internal/worker/sender"
	"github.com/logbraid/logbraid/internal/wrap/ending"
)

// A Go worker without a relay keeps its tasks beside its buffer, in WORKER-PID.context. Both of its exit states copy them,
// since either may be the only one.

// taskPrefix is the worker's task.PrefixVariable.
func (s state) taskPrefix(worker string) string {
	if s.buffer() == "" {
		return ""
	}
	return filepath.Join(s.buffer(), wire.Token(worker)+"-")
}

// addTasks adds the tasks of a process that has ended to its exit state. An exit is the last use of their file.
func (m *Master) addTasks(n *exitState) {
	if prefix := m.state.taskPrefix(n.Worker); prefix != "" {
		path := task.Path(prefix, n.PID)
		n.Tasks = ending.StateOf(task.Read(path), "")
		if n.Exit != nil {
			_ = os.Remove(path) // or sweepTasks does
		}
	}
	if n.Exit != nil && !cmp.Or(n.Tasks, n.Exit.State).HasUnwound() {
		return
	}
	for _, b := range m.buffersOf(n.Worker) {
		if b.Info.PID == n.PID {
			n.Panicked = cmp.Or(n.Panicked, sender.CrashedTask(b.Path))
		}
	}
}

// tasks returns how the worker ended, the tasks that the record of that names, and those that need records of their own.
func (w *worker) tasks() (how *ending.ProcessEnd, named, cut *ending.State) {
	exit, drain := cmp.Or(w.exit, &exitState{}), cmp.Or(w.drain, &exitState{})
	tasks, panicked := cmp.Or(exit.Tasks, drain.Tasks), cmp.Or(exit.Panicked, drain.Panicked)
	if exit.Exit == nil {
		tasks.Blame(panicked)
		return nil, tasks, tasks.BystanderTasks()
	}
	end := *exit.Exit
	cmp.Or(tasks, end.State).Blame(panicked)
	if tasks != nil {
		cut = end.Account(tasks)
	} else {
		cut = end.State.BystanderTasks() // the relay has logged the rest, but may not have seen the panic
	}
	named, end.State = end.State, nil
	return &end, named, cut
}

// diedRecently reports whether a worker has just died, so that stopping others counts as its consequence.
func (r *reaper) diedRecently() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return time.Since(r.lastDeath) <= ending.CleanupWindow
}

// sweepTasks removes the files of workers that have ended without a call of Exited.
func (r *reaper) sweepTasks() {
	files, _ := os.ReadDir(r.m.state.buffer())
	for _, f := range files {
		name, isTasks := strings.CutSuffix(f.Name(), task.Suffix)
		pid, _ := strconv.Atoi(name[strings.LastIndexByte(name, '-')+1:])
		if !isTasks || !platform.Ended(pid) {
			continue
		}
		_, awaited := r.awaited[pid]
		if !awaited && !slices.ContainsFunc(r.workers, func(w *worker) bool { return w.pid == pid && !w.logged }) {
			_ = os.Remove(filepath.Join(r.m.state.buffer(), f.Name()))
		}
	}
}
