package relay

import (
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/base/awake"
	"github.com/logbraid/logbraid/internal/base/wakeup"
	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/store/task"
	"github.com/logbraid/logbraid/internal/worker/ending"
	"github.com/logbraid/logbraid/internal/worker/output"
	"github.com/logbraid/logbraid/pkg/record"
)

// An ending is logged within five seconds: at worst an idle scan detects it, and the next busy scan logs it.
const (
	idleScanEvery = 4 * time.Second
	busyScanEvery = 400 * time.Millisecond // while a record is pending

	// reportWait is how long a record waits for a better source: a parent's report, or an exception's record.
	reportWait = 3 * time.Second
	// cutShortWait gives a broken pool time to report the death that broke it, which it may do after terminating the other
	// workers.
	cutShortWait = time.Second
)

// A cutShortTasks holds tasks that were cut short, until their level is known.
type cutShortTasks struct {
	pid     int
	process *process
	at      time.Time
	state   *ending.State

	cancelled bool // see ending.InterruptMarker
}

// cause returns what is known to have ended the tasks, as the error of their records. Without it they read as suspects.
func (c cutShortTasks) cause() []slog.Attr {
	switch {
	case c.cancelled:
		return []slog.Attr{slog.String("error", "cancelled; it may have ended before Ctrl-C")}
	case c.process.stopRequested:
		return []slog.Attr{slog.String("error", "stopped by its parent")}
	}
	return nil
}

type death struct {
	parentPID int // 0 if unknown
	at        time.Time
}

// A flushScope selects which pending records are logged before they are due.
type flushScope int

const (
	flushDue      flushScope = iota
	flushCutShort            // also tasks cut short: the program flushes its log, and keeps running
	flushAll                 // the job is over
)

func (c *childTracker) checkSoon() { wakeup.Send(c.wake) }

// setStatus applies a status update about the job's main process. c may be nil.
func (c *childTracker) setStatus(status commandStatus) {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if status.Ended && !status.Stopped {
		c.scanLocked()
		for pid, p := range c.processes {
			p.endedBeforeJob = p.endedBeforeJob || !p.endedAt.IsZero() && pid != status.PID
		}
	}
	if status.Cut != nil {
		p := c.ensureProcessLocked(status.PID)
		p.endedAt = time.Now()
		p.stateTaken = true
		p.state = status.Cut
		c.addCutShortLocked(cutShortTasks{pid: status.PID, process: p, at: p.endedAt, state: p.state})
	}
	c.command = status
}

// scan records which processes have ended, and reports whether anything is pending for takeRecords.
func (c *childTracker) scan() (waiting bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.scanLocked() || len(c.cutShort) > 0 || len(c.stateDir.ListInterrupts()) > 0
}

func (c *childTracker) scanLocked() (waiting bool) {
	now := time.Now()
	for _, pid := range c.stateDir.PIDs() {
		p := c.ensureProcessLocked(pid)
		supervised := c.command.Supervised && pid == c.command.PID
		if p.otherNamespace || supervised {
			continue
		}
		switch ended := c.hasEnded(pid); {
		case !ended && !p.endedAt.IsZero(): // the pid is reused
			delete(c.processes, pid)
			continue
		case !ended || p.stateTaken:
			continue
		case p.endedAt.IsZero():
			p.setEndTime(c.scannedAt, now)
		}
		waiting = true
	}
	c.scannedAt = now
	return waiting
}

// setEndTime sets the end time and due time of a process that ended between two scans. If it had a pipe, the end time is when
// that was closed.
func (p *process) setEndTime(previous, now time.Time) {
	p.endedAt = now
	p.reportDeadline = previous.Add(reportWait)
	if p.pipeClosedAt.After(previous) {
		p.endedAt = p.pipeClosedAt
		p.reportDeadline = p.pipeClosedAt.Add(reportWait)
	}
	if p.reportDeadline.Before(now.Add(busyScanEvery)) {
		p.reportDeadline = now.Add(busyScanEvery)
	}
}

// takeRecords returns the records of endings that scan has found and no parent has reported, and of tasks cut short.
func (c *childTracker) takeRecords(scope flushScope) (records []output.ExitRecord) {
	c.mu.Lock()
	defer c.mu.Unlock()
	isDue := func(at time.Time) bool { return scope == flushAll || !time.Now().Before(at) }
	for _, pid := range slices.Sorted(maps.Keys(c.processes)) {
		p := c.processes[pid]
		if p.stateTaken || p.endedAt.IsZero() || !isDue(p.reportDeadline) {
			continue
		}
		line := c.handleUnreportedLocked(pid, p)
		if line != nil {
			records = append(records, output.ExitRecord{PID: pid, Line: line})
		}
	}
	for _, marker := range c.stateDir.ListInterrupts() {
		if isDue(marker.At.Add(reportWait)) {
			c.handleInterruptLocked(marker)
		}
	}
	var waiting []cutShortTasks
	for _, cut := range c.cutShort {
		reported := cut.process.parentPID != 0 // unreported ones have already waited
		if scope == flushDue && reported && !isDue(cut.at.Add(cutShortWait)) {
			waiting = append(waiting, cut)
			continue
		}
		for _, line := range cut.state.CutShortRecords(ending.LocalHost(), cut.pid, cut.at, c.cutShortLevelLocked(cut)) {
			line.Attrs(cut.cause())
			records = append(records, output.ExitRecord{PID: cut.pid, Line: line})
		}
	}
	c.cutShort = waiting
	return records
}

// handleUnreportedLocked handles a process that no parent has reported. It returns the record of its death, or nil if the ending
// does not count as one.
func (c *childTracker) handleUnreportedLocked(pid int, p *process) *encode.Line {
	c.takeStateLocked(pid, p)
	c.addCutShortLocked(cutShortTasks{pid: pid, process: p, at: p.endedAt, state: p.state.BystanderTasks()})
	end := ending.Unobserved(p.state)
	if end.Signal == "" {
		withJob := !p.endedBeforeJob && (c.command.Ended || c.hasEnded(c.command.PID))
		onPurpose := p.stopRequested || p.raisedSignal != nil
		if onPurpose || withJob || !p.state.HasTasks() {
			c.addCutShortLocked(cutShortTasks{pid: pid, process: p, at: p.endedAt, state: p.state})
			return nil
		}
	}
	c.recordDeathLocked(p)
	return end.Record(ending.Child, slog.Int("pid", pid)).On(ending.LocalHost()).Line(time.Now())
}

// handleInterruptLocked consumes an interrupt's marker file. If the task was still in the table when its process ended, it is
// reported with that ending instead.
func (c *childTracker) handleInterruptLocked(marker ending.InterruptMarker) {
	p := c.ensureProcessLocked(marker.PID)
	state := marker.Take()
	inTable := p.state
	if !p.stateTaken {
		inTable = c.stateDir.Peek(marker.PID)
	}
	if inTable == nil || !slices.ContainsFunc(inTable.Tasks, func(t task.Task) bool { return t.ID == marker.TaskID }) {
		c.addCutShortLocked(cutShortTasks{pid: marker.PID, process: p, at: marker.At, state: state, cancelled: marker.Cancelled})
	}
}

func (c *childTracker) addCutShortLocked(tasks cutShortTasks) {
	if tasks.state.HasTasks() {
		c.cutShort = append(c.cutShort, tasks)
		c.checkSoon()
	}
}

func (c *childTracker) recordDeathLocked(p *process) {
	c.deaths = slices.DeleteFunc(c.deaths, func(d death) bool { return time.Since(d.at) > time.Minute })
	c.deaths = append(c.deaths, death{p.parentPID, p.endedAt})
}

// cutShortLevelLocked returns the level for tasks that were cut short. It is info if a broken pool terminated them, so that they do
// not hide the task that broke it, and for a daemon. Any other stop may be a time limit, which must not be hidden.
func (c *childTracker) cutShortLevelLocked(tasks cutShortTasks) record.Level {
	if c.command.Cleanup || tasks.process.daemon {
		return record.Info
	}
	for _, d := range c.deaths {
		siblings := d.parentPID == tasks.process.parentPID || min(d.parentPID, tasks.process.parentPID) == 0
		if tasks.process.stopRequested && siblings && tasks.at.Sub(d.at).Abs() <= ending.CleanupWindow {
			return record.Info
		}
	}
	return record.Warn
}

// mustWaitForCommand reports whether the record of a child depends on whether the command was killed with its supervisor.
func (c *childTracker) mustWaitForCommand() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.command.Orphaned && !c.hasEnded(c.command.PID) && c.scanLocked()
}

// finish returns the remaining records when all output has ended.
func (c *childTracker) finish() []output.ExitRecord {
	// A dying process closes its pipes shortly before hasEnded reports it.
	for limit := awake.NewCountdown(busyScanEvery); len(c.currentTasks()) > 0 && !limit.Expired(); {
		time.Sleep(5 * time.Millisecond)
	}
	for limit := awake.NewCountdown(reportWait); c.mustWaitForCommand() && !limit.Expired(); {
		time.Sleep(5 * time.Millisecond)
	}
	c.mu.Lock()
	c.command.Supervised = false
	c.scanLocked()
	for _, pid := range c.stateDir.CrashedPIDs() { // a crash report is conclusive, even if the PID seems alive
		if pid == 1 && pid == c.command.PID {
			continue // it has survived the signal: the death of PID 1 would have killed this process
		}
		c.ensureProcessLocked(pid).endedAt = time.Now()
	}
	c.mu.Unlock()
	return c.takeRecords(flushAll)
}
