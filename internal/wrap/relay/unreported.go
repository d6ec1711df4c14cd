package relay

import (
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/store/task"
	"github.com/logbraid/logbraid/internal/worker/output"
	"github.com/logbraid/logbraid/internal/wrap/ending"
	"github.com/logbraid/logbraid/pkg/record"
)

// An ending is logged within five seconds: at worst an idleCheck detects it, and the next busyCheck logs it.
const (
	idleCheck = 4 * time.Second
	busyCheck = 400 * time.Millisecond // while a record is pending

	// reportWait is how long a record waits for a better source: a parent's report, or an exception's record.
	reportWait = 3 * time.Second
	// cutWait gives a broken pool time to report the death that broke it, which it may do after terminating the other
	// workers.
	cutWait = time.Second
)

// A cut holds tasks that were cut short, until their level is known.
type cut struct {
	pid   int
	of    *process
	at    time.Time
	state *ending.State

	cancelled bool // see ending.Interrupt
}

// cause returns what is known to have ended the tasks, as the error of their records. Without it they read as suspects.
func (c cut) cause() []slog.Attr {
	switch {
	case c.cancelled:
		return []slog.Attr{slog.String("error", "cancelled; it may have ended before Ctrl-C")}
	case c.of.stopRequested:
		return []slog.Attr{slog.String("error", "stopped by its parent")}
	}
	return nil
}

type death struct {
	parent int // 0 if unknown
	at     time.Time
}

// An urgency selects which pending records are logged before they are due.
type urgency int

const (
	onlyDue  urgency = iota
	alsoCuts         // also tasks cut short: the program flushes its log, and keeps running
	all              // the job is over
)

func (c *children) checkSoon() {
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// follow applies a status update about the job's main process. c may be nil.
func (c *children) follow(news commandNews) {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if news.Ended && !news.Stopped {
		c.scanLocked()
		for pid, p := range c.processes {
			p.endedAlone = p.endedAlone || !p.ended.IsZero() && pid != news.PID
		}
	}
	if news.Cut != nil {
		p := c.processLocked(news.PID)
		p.ended, p.taken, p.state = time.Now(), true, news.Cut
		c.cutLocked(cut{pid: news.PID, of: p, at: p.ended, state: p.state})
	}
	c.command = news
}

// scan records which processes have ended, and reports whether anything is pending for collect.
func (c *children) scan() (waiting bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.scanLocked() || len(c.cuts) > 0 || len(c.states.Interrupts()) > 0
}

func (c *children) scanLocked() (waiting bool) {
	now := time.Now()
	for _, pid := range c.states.PIDs() {
		p := c.processLocked(pid)
		supervised := c.command.Supervised && pid == c.command.PID
		if p.otherNamespace || supervised {
			continue
		}
		switch ended := c.hasEnded(pid); {
		case !ended && !p.ended.IsZero(): // the pid is reused
			delete(c.processes, pid)
			continue
		case !ended || p.taken:
			continue
		case p.ended.IsZero():
			p.noteEnd(c.scanned, now)
		}
		waiting = true
	}
	c.scanned = now
	return waiting
}

// noteEnd sets the end time and due time of a process that ended between two scans. If it had a pipe, the end time is when
// that was closed.
func (p *process) noteEnd(previous, now time.Time) {
	p.ended, p.due = now, previous.Add(reportWait)
	if p.closed.After(previous) {
		p.ended, p.due = p.closed, p.closed.Add(reportWait)
	}
	if p.due.Before(now.Add(busyCheck)) {
		p.due = now.Add(busyCheck)
	}
}

// collect returns the records of endings that scan has found and no parent has reported, and of tasks cut short.
func (c *children) collect(u urgency) (records []output.ExitRecord) {
	c.mu.Lock()
	defer c.mu.Unlock()
	isDue := func(at time.Time) bool { return u == all || !time.Now().Before(at) }
	for _, pid := range slices.Sorted(maps.Keys(c.processes)) {
		p := c.processes[pid]
		if p.taken || p.ended.IsZero() || !isDue(p.due) {
			continue
		}
		line := c.vanishedLocked(pid, p)
		if line != nil {
			records = append(records, output.ExitRecord{PID: pid, Line: line})
		}
	}
	for _, mark := range c.states.Interrupts() {
		if isDue(mark.At.Add(reportWait)) {
			c.interruptedLocked(mark)
		}
	}
	var waiting []cut
	for _, cut := range c.cuts {
		reported := cut.of.parent != 0 // unreported ones have already waited
		if u == onlyDue && reported && !isDue(cut.at.Add(cutWait)) {
			waiting = append(waiting, cut)
			continue
		}
		for _, line := range cut.state.CutShortRecords(cut.pid, cut.at, c.levelLocked(cut)) {
			line.Attrs(cut.cause())
			records = append(records, output.ExitRecord{PID: cut.pid, Line: line})
		}
	}
	c.cuts = waiting
	return records
}

// vanishedLocked handles a process that no parent has reported. It returns the record of its death, or nil if the ending
// does not count as one.
func (c *children) vanishedLocked(pid int, p *process) *encode.Line {
	c.takeLocked(pid, p)
	c.cutLocked(cut{pid: pid, of: p, at: p.ended, state: p.state.BystanderTasks()})
	end := ending.Unobserved(p.state)
	if end.Signal == "" {
		withJob := !p.endedAlone && (c.command.Ended || c.hasEnded(c.command.PID))
		if p.stopRequested || withJob || !p.state.HasTasks() {
			c.cutLocked(cut{pid: pid, of: p, at: p.ended, state: p.state})
			return nil
		}
	}
	c.noteDeathLocked(p)
	return end.Record(ending.Child, slog.Int("pid", pid)).Line(time.Now())
}

// interruptedLocked consumes an interrupt's marker file. If the task was still in the table when its process ended, it is
// reported with that ending instead.
func (c *children) interruptedLocked(mark ending.Interrupt) {
	p, state := c.processLocked(mark.PID), mark.Take()
	inTable := p.state
	if !p.taken {
		inTable = c.states.Peek(mark.PID)
	}
	if inTable == nil || !slices.ContainsFunc(inTable.Tasks, func(t task.Task) bool { return t.ID == mark.Task }) {
		c.cutLocked(cut{pid: mark.PID, of: p, at: mark.At, state: state, cancelled: mark.Cancelled})
	}
}

func (c *children) cutLocked(tasks cut) {
	if tasks.state.HasTasks() {
		c.cuts = append(c.cuts, tasks)
		c.checkSoon()
	}
}

func (c *children) noteDeathLocked(p *process) {
	c.deaths = slices.DeleteFunc(c.deaths, func(d death) bool { return time.Since(d.at) > time.Minute })
	c.deaths = append(c.deaths, death{p.parent, p.ended})
}

// levelLocked returns the level for tasks that were cut short. It is info if a broken pool terminated them, so that they do
// not hide the task that broke it, and for a daemon. Any other stop may be a time limit, which must not be hidden.
func (c *children) levelLocked(tasks cut) record.Level {
	if c.command.Cleanup || tasks.of.daemon {
		return record.Info
	}
	for _, d := range c.deaths {
		siblings := d.parent == tasks.of.parent || min(d.parent, tasks.of.parent) == 0
		if tasks.of.stopRequested && siblings && tasks.at.Sub(d.at).Abs() <= ending.CleanupWindow {
			return record.Info
		}
	}
	return record.Warn
}

// awaitsCommand reports whether the record of a child depends on whether the command was killed with its supervisor.
func (c *children) awaitsCommand() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.command.Orphaned && !c.hasEnded(c.command.PID) && c.scanLocked()
}

// finish returns the remaining records when all output has ended.
func (c *children) finish() []output.ExitRecord {
	// A dying process closes its pipes shortly before hasEnded reports it.
	for began := time.Now(); len(c.openTasks()) > 0 && time.Since(began) < busyCheck; {
		time.Sleep(5 * time.Millisecond)
	}
	for began := time.Now(); c.awaitsCommand() && time.Since(began) < reportWait; {
		time.Sleep(5 * time.Millisecond)
	}
	c.mu.Lock()
	c.command.Supervised = false
	c.scanLocked()
	for _, pid := range c.states.Crashed() { // a crash report is conclusive, even if the PID seems alive
		c.processLocked(pid).ended = time.Now()
	}
	c.mu.Unlock()
	return c.collect(all)
}
