package relay

import (
	"log/slog"
	"maps"
	"os"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/worker/output"
	"github.com/logbraid/logbraid/internal/wrap/ending"
)

// children makes the records of the deaths of a Python program's children.
type children struct {
	states ending.StateDir

	mu      sync.Mutex
	watches map[int]ending.Watch // by pid
	pruneAt int                  // a size of watches; no exit is reported for a process that is no child of multiprocessing
}

const minPruneAt = 1024

// servePython fills the relay's directory.
func (l *local) servePython(dir string) error {
	c := &children{states: ending.StateDirIn(dir), watches: map[int]ending.Watch{}, pruneAt: minPruneAt}
	if err := os.Mkdir(string(c.states), 0o700); err != nil {
		return err
	}
	l.output.FollowChildren(c)
	return l.output.ServePython(dir)
}

func (c *children) Connected(pid int) {
	watch := ending.WatchProcess(pid)
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.watches) >= c.pruneAt {
		maps.DeleteFunc(c.watches, func(pid int, _ ending.Watch) bool { return !c.states.Has(pid) })
		c.pruneAt = minPruneAt + len(c.watches)
	}
	c.watches[pid] = watch
}

func (c *children) Exited(exit output.Exit) *encode.Line {
	c.mu.Lock()
	watch := c.watches[exit.PID]
	delete(c.watches, exit.PID)
	c.mu.Unlock()
	end, state := watch.OfCode(exit.Code), c.states.Take(exit.PID)
	if end.Success() || exit.Expected {
		return nil
	}
	end.Explain(state)
	return childRecord(exit.PID, end)
}

// logUnreported logs the crashes that no parent has reported: it was killed too, never waited, or is a shell.
func (l *local) logUnreported() {
	if l.dir == nil {
		return
	}
	states := ending.StateDirIn(l.dir.path)
	for _, pid := range states.Crashed() {
		l.intake.Emit(childRecord(pid, ending.Unobserved(states.Take(pid))), nil)
	}
}

// childRecord is the record of a worker's end, but for its message: the worker is the whole program, which lives on.
func childRecord(pid int, end *ending.End) *encode.Line {
	level, msg := end.Describe()
	line := encode.GetLine()
	line.Start(time.Now(), level, wire.OwnLogger, wire.ChildMessage(msg))
	line.Int("pid", int64(pid))
	end.AddFields(line)
	return line
}

// Explain adds to the command's end what it was doing, if it uses the Python module. Call it after cmd.Wait, before the
// relay is closed. r and end may be nil.
func (r *Relay) Explain(end *ending.End) {
	if r != nil {
		end.Explain(ending.StateDirIn(environment(r.cmd.Env).get(output.RelayVariable)).Take(r.cmd.Process.Pid))
	}
}

// Died returns what is known of the end of the script, which went away without exiting in order.
func (m *Module) Died(pid int) []slog.Attr {
	end := ending.Unobserved(ending.StateDirIn(m.Dir()).Take(pid))
	return append(end.SignalAttrs(), end.State.Attrs()...)
}
