package collector

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/input/source"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/pkg/record"
)

// maxGroup limits the size of one commit, in bytes. It is large enough to amortise the cost of a commit, and small enough to
// keep latency low.
const maxGroup = 8 << 20

// A writer is the single goroutine that owns all files. It works in groups: it takes the queued messages, validates, orders and
// routes them, appends them to the files and commits. It acknowledges a batch only after the commit has succeeded.
type writer struct {
	// Set at the start, then read-only.
	prefix  string
	queue   *source.Queue
	notes   *notes
	source  source.Source
	dir     *logdir.Dir
	router  *router
	table   *table
	started time.Time
	every   time.Duration                              // the interval of periodicCheck
	last    func() (record.Level, string, []slog.Attr) // Config.LastRecord

	stepNow  chan chan struct{} // requests a commit; the writer closes the inner channel after the attempt
	stopping chan struct{}      // closed to stop after writing what is queued
	abort    context.Context    // cancelled to stop without writing the rest
	ended    chan struct{}      // closed when the goroutine has exited

	failover bool // Config.Failover

	presence presence
	surveys  sync.Map // of *survey, by the ID of its question
	health   health   // shared with Stats and Close
	refusals refusals

	// Owned by the goroutine.
	group       *group           // being written; after a failure, the one to roll back
	counts      Counts           // including the current group
	self        *run             // the run of the collector's own records
	foreignRuns map[string]*run  // the runs of foreign messages, by subject
	rejected    *logdir.File     // nil until something is rejected
	maxRuns     int              // the table size that triggers eviction
	evictAt     int              // a higher threshold, if the last eviction found too few candidates
	joined      bool             // the log started reading its stream after the stream's first message
	repaired    bool             // the next commit withdraws the finding of damage
	reported    verdict.History  // the rejections that are already logged
	line        []byte           // scratch
	decoded     []byte           // the decompressed lines of the current group
	retry       <-chan time.Time // non-nil while stalled; fires when it is time to retry
	loggedStall time.Time        // the start of the last stall that was logged
	loggedLost  uint64           // lost foreign messages that are already logged

	// Set before run.
	noteStart   func() // called from any goroutine before the source's notes are written
	startsFirst bool   // it is also called before the source's messages are

	// Also owned by the goroutine; see settle.
	settlement *journal.Settlement // for the next group to commit
	reviewing  bool                // the next group includes a review
	settled    bool                // findings expired with the last group
}

// newWriter opens the log directory and the handlers. The caller sets the source.
func newWriter(ctx context.Context, p *plan) (*writer, error) {
	w := &writer{
		prefix: p.Prefix, started: time.Now(), failover: p.Failover, noteStart: func() {},
		queue: source.NewQueue(p.Backlog), notes: newNotes(p.Diagnostics), table: &table{prefix: p.Prefix, takes: p.takes}, maxRuns: maxRuns,
		last: p.LastRecord, stepNow: make(chan chan struct{}), stopping: make(chan struct{}), ended: make(chan struct{}),
		every: min(time.Second, p.policy.Interval()),
		abort: context.Background(), foreignRuns: make(map[string]*run),
		health: health{stableAfter: cmp.Or(p.stableAfter, stableAfter)},
	}
	dir, err := logdir.Open(ctx, p.dir, logdir.Options{
		Sync:      p.policy,
		FS:        p.fs,
		Clock:     p.Clock,
		Report:    w.event,
		Shared:    p.shared(),
		Retention: p.retention(),
		InUse:     inUse(p.dir, p.Run),
	})
	if errors.Is(err, filesystem.ErrLocked) {
		return nil, fmt.Errorf("%w; stop that process, or name another directory (--dir, LOGBRAID_DIR)", err)
	}
	if err != nil {
		return nil, err
	}
	w.dir = dir
	w.router, err = p.openHandlers(dir, w.notes)
	if err != nil {
		return nil, errors.Join(err, dir.Close())
	}
	w.group = &group{parts: make([]part, len(w.router.handlers))}
	w.table.recover(dir.Runs(), dir.Packed(), dir.History())
	w.reported = dir.History()
	w.self = w.addRun(record.Identity{App: ownApp, Worker: ownWorker, Run: cmp.Or(p.Run, wire.NewRun())})
	return w, nil
}

// run is the writer's loop. It returns when it is stopping and everything is written, or when it is aborted.
func (w *writer) run() {
	defer close(w.ended)
	check := time.NewTicker(w.every)
	defer check.Stop()
	stopping := w.stopping
	finalCheck := sync.OnceFunc(func() { // so that the log and the verdict include the last second
		w.router.awaitUserHandlers(w.abort)
		w.handleDirError(w.dir.CheckAll())
		w.periodicCheck()
	})
	for {
		ready, noted := w.queue.Ready, w.notes.ready
		if w.retry != nil {
			ready, noted = nil, nil // stalled: new messages stay in the queue
		}
		select {
		case <-ready:
			w.step()
		case <-noted:
			w.step()
		case done := <-w.stepNow:
			if w.retry == nil {
				w.step()
			}
			close(done)
		case <-w.retry:
			w.resume()
		case <-check.C:
			w.periodicCheck()
		case <-stopping:
			stopping = nil
		case <-w.abort.Done():
			return
		}
		if stopping == nil && w.idle() {
			finalCheck()
			if w.idle() {
				w.writeLast()
				return
			}
		}
	}
}

// writeLast writes Config.LastRecord without retrying: a full disk must not delay the exit of a program whose records are all
// written.
func (w *writer) writeLast() {
	_ = reader.NoteEnd(w.dir.Path(), w.self.id.Run) // the disk then refuses the record too
	if w.last == nil {
		return
	}
	if level, msg, fields := w.last(); msg != "" {
		w.notes.record(level, msg, fields)
		w.step()
	}
}

// awaitNotes waits until the pending notes are committed, their commit has failed, or ctx has ended.
func (w *writer) awaitNotes(ctx context.Context) {
	done := make(chan struct{})
	select {
	case w.stepNow <- done:
	case <-ctx.Done():
	}
	select {
	case <-done:
	case <-ctx.Done():
	}
}

// step takes one group from the queue, and writes and commits it.
func (w *writer) step() {
	w.reportRefusals()
	g := w.group
	g.notes = w.notes.take(g.notes)
	g.messages = w.queue.Take(g.messages, maxGroup)
	if len(g.messages) > 0 && w.startsFirst {
		w.noteStart()
		g.notes = w.notes.take(g.notes)
	}
	g.incidents = w.table.incidents() // after the messages: a gap is reported before what follows it
	empty := len(g.notes)+len(g.messages)+len(g.incidents)+len(w.presence.overdue) == 0
	updatesFindings := w.repaired || w.reviewing || w.settlement != nil
	if empty && !updatesFindings {
		return
	}
	w.health.writing(g.messages)
	err := w.fill(g)
	if err == nil {
		err = w.dir.Commit(g.commit())
	}
	w.decoded = w.decoded[:0]
	if cap(w.decoded) > 2*maxGroup {
		w.decoded = nil // release the memory after an unusually large group
	}
	if err != nil {
		w.dir.Discard()
		w.failed(err)
		return
	}
	w.committed(g)
}

// fill appends the group's records to the files' buffers.
func (w *writer) fill(g *group) error {
	g.repaired = w.repaired
	if g.repaired {
		h := w.changeHistory(g)
		*h = withoutDamage(*h)
	}
	if w.reviewing {
		if err := w.review(g); err != nil {
			return err
		}
	}
	if w.settlement != nil {
		if err := w.accept(g, w.settlement); err != nil {
			return err
		}
	}
	w.addIncidents(g, g.incidents...)
	if len(g.messages) > 0 && g.messages[0].Position.Seq > 1 && w.dir.Position().Stream == "" {
		w.joined = true
	}
	for _, n := range g.notes {
		if err := w.writeNote(g, n); err != nil {
			return err
		}
	}
	for i := range g.messages {
		m := &g.messages[i]
		if m.AfterPartner {
			w.resumeRuns(g)
		}
		admit := w.admit
		if !m.Batch {
			admit = w.writeForeign
		}
		if err := admit(g, m); err != nil {
			return err
		}
	}
	if err := w.writeVanished(g); err != nil {
		return err
	}
	return w.evict(g)
}

// committed runs after a successful commit. It updates the counters before it sends the acknowledgements, so that Stats already
// includes every acknowledged batch.
func (w *writer) committed(g *group) {
	if len(g.runs) > 0 {
		w.counts.Commits++
	}
	w.counts.Delays.add(g.waits)
	for _, h := range w.router.handlers {
		h.committed(g)
	}
	w.table.committed(g, w.counts)
	w.repaired, w.settled = false, g.settles
	w.presence.taken += uint64(len(g.messages))
	if w.source != nil { // nil in Recover
		w.source.Committed(g.messages, g.answers)
	}
	w.health.committed()
	g.reset()
}

// failed stalls the writer, and truncates what the failed commit has left. The retry may be long in coming on a full disk, and
// readers should find only whole lines meanwhile. If the truncation fails, the retry repeats it.
func (w *writer) failed(err error) {
	w.stall(err)
	_ = w.dir.Recover()
}

// stall stops reading the queue until the next retry, with exponential backoff. Nothing is acknowledged meanwhile, so
// publishers keep their records, and continue as far as their buffers allow.
func (w *writer) stall(err error) {
	delay, first := w.health.failed(err)
	if first {
		w.notes.log.Error("cannot write the log; retrying", "error", err)
	}
	w.retry = time.After(delay)
}

// resume rolls the files and the run table back to the last commit, and retries.
func (w *writer) resume() {
	w.retry = nil
	if err := w.dir.Recover(); err != nil {
		w.stall(err)
		return
	}
	w.table.restore(w.dir.Runs(), w.dir.History())
	w.counts = w.table.counts
	g := w.group
	w.source.Rewind(g.messages, w.dir.Position())
	since, cause := w.health.stall()
	if w.loggedStall != since {
		w.loggedStall = since
		w.notes.record(record.Error, "could not write the log", "since", since, "error", cause)
	}
	w.notes.unshift(g.notes)
	g.reset()
	w.health.writing(nil)
	w.step()
}

// handleDirError treats an error from checking the log directory like a failed commit. The files may differ from what was
// written, so they must be reopened and truncated to the last commit before the next write. That starts at once, because on an
// idle system the next message may be hours away.
func (w *writer) handleDirError(err error) {
	if err != nil && !errors.Is(err, logdir.ErrClosed) && w.retry == nil {
		w.failed(err)
	}
}

// periodicCheck checks the files, the findings and the workers' heartbeats. It runs at least once a second.
func (w *writer) periodicCheck() {
	w.health.markChecked()
	if w.retry == nil {
		w.handleDirError(w.dir.Check())
	}
	if w.retry == nil {
		w.settle()
	}
	if w.retry == nil {
		w.checkRepaired()
	}
	if lasted, over := w.health.recovered(); over {
		w.notes.record(record.Info, "writing the log again", "after", lasted)
		w.notes.log.Info("writing the log again", "after", lasted)
	}
	w.checkPresence(time.Now())
	w.reportRejections()
	w.reportRefusals()
	now := w.queue.Stats().RefusedForeign
	if lost := now - w.loggedLost; lost > 0 {
		w.loggedLost = now
		w.incident(verdict.ForeignLost, lost, "")
		w.notes.record(record.Error, "foreign messages lost: more arrived than could be written", "count", lost)
	}
}

// idle reports whether nothing is waiting for a commit or a retry.
func (w *writer) idle() bool {
	drained := w.queue.Stats().Messages == 0 && w.notes.empty() && len(w.table.incidents()) == 0
	return drained && w.retry == nil
}

// unwritten returns how many received messages are not committed, and how many of those will not be resent. Any goroutine may
// call it.
func (w *writer) unwritten() (messages, foreign int) {
	waiting := w.queue.Stats()
	messages, foreign = w.health.unwritten()
	return waiting.Messages + messages, waiting.Foreign + foreign
}
