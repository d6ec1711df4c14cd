package relay

import (
	"context"
	"log/slog"
	"os"
	"time"

	"github.com/logbraid/logbraid/internal/base/platform"
	"github.com/logbraid/logbraid/internal/worker/output"
	"github.com/logbraid/logbraid/internal/wrap/ending"
)

// servePython fills the relay's directory, and starts to watch the processes that use it.
func (l *local) servePython(dir string) error {
	c := newChildren(ending.StateDirIn(dir), platform.Ended)
	if err := os.Mkdir(string(c.states), 0o700); err != nil {
		return err
	}
	l.output.FollowChildren(c)
	if err := l.output.ServePython(dir); err != nil {
		return err
	}
	l.children = c
	checkLimit := l.reportTasks(c, dir)
	go c.watch(l.output.Done(), checkLimit, func() { l.output.LogEndings(func() []output.ExitRecord { return c.collect(onlyDue) }) })
	return nil
}

// watch calls log while a record is waiting, until done is closed. It polls, because a process need not have a pipe,
// and its descendants may keep one open. onCheck shares those wake-ups.
func (c *children) watch(done <-chan struct{}, onCheck, log func()) {
	timer, wake := time.NewTimer(idleCheck), c.wake
	defer timer.Stop()
	for {
		select {
		case <-done:
			return
		case <-wake:
		case <-timer.C:
			onCheck()
			if !c.scan() {
				timer.Reset(idleCheck)
				wake = c.wake
				continue
			}
			log()
		}
		timer.Reset(busyCheck)
		wake = nil // more news must not postpone the check
	}
}

// hurry has the next flush of the output include records that are still waiting.
func (l *local) hurry(u urgency) {
	if c := l.children; c != nil {
		l.output.LogEndings(func() []output.ExitRecord {
			c.scan()
			return c.collect(u)
		})
	}
}

// logUnreported logs the ends that are left when the output is closed.
func (l *local) logUnreported() {
	if l.children == nil {
		return
	}
	for _, e := range l.children.finish() {
		l.intake.Emit(e.Line, nil)
	}
}

func (l *local) follow(news commandNews) { l.children.follow(news) }

// Explain adds to the command's end what it was doing. If the record of that end would not show its tasks, the relay
// logs them as cut short. Call it after cmd.Wait, before the relay is closed. r and end may be nil.
func (r *Relay) Explain(end *ending.ProcessEnd) {
	if r == nil || end == nil {
		return
	}
	pid, states := r.cmd.Process.Pid, ending.StateDirIn(environment(r.cmd.Env).get(output.RelayVariable))
	if end.MayBePanic() && states.Peek(pid).HasUnwound() {
		r.readTrace()
	}
	state := states.Take(pid)
	cut := end.Account(state)
	if cut != nil && cut != state {
		state.Bystanders, state.More = nil, 0 // or a master would log them too
	}
	const firstSignalStatus = 129 // as shells report a signal
	stopped := end.Signal != "" || end.Status >= firstSignalStatus || end.Cause != ""
	r.reader.follow(commandNews{PID: pid, Ended: true, Stopped: stopped, Cut: cut, Cleanup: end.Cleanup})
}

// readTrace waits until the relay has parsed what the command printed last, which tells the task of a Go panic.
func (r *Relay) readTrace() {
	ctx := context.Background()
	if r.Await(ctx, time.Second) != output.Active { // else it may be blocked, and a flush would be too
		_, _ = r.reader.flush(ctx, false) // Close reports the error
	}
}

// Follow names the script. Processes that vanish together with it were cut short, and have not died by themselves.
func (m *Module) Follow(pid int) { m.l.follow(commandNews{PID: pid}) }

// Died returns what is known of the end of the script, which went away without exiting in order.
func (m *Module) Died(pid int) []slog.Attr {
	end := ending.Unobserved(m.l.children.take(pid))
	m.l.follow(commandNews{PID: pid, Ended: true, Stopped: true})
	return append(end.SignalAttrs(), end.State.Attrs()...)
}
