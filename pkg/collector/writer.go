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
	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/pkg/record"
)

// maxGroup bounds what one commit takes in, in bytes: enough to make a commit's cost disappear, little
// enough that nobody waits long behind it.
const maxGroup = 8 << 20

// A writer is the one goroutine that owns all files. Everything it does comes in groups: take what
// waits, check, order, route, append, commit, and only when the commit has succeeded, answer.
type writer struct {
	// Set at the start.
	prefix  string
	queue   *source.Queue
	notes   *notes
	source  source.Source
	dir     *logdir.Dir
	router  *router
	table   *table
	started time.Time
	every   time.Duration                              // how often to look at the files, and sync what waits for it
	last    func() (record.Level, string, []slog.Attr) // Config.LastRecord

	stepNow  chan chan struct{} // asks for a commit of what waits; the channel in it is closed after the attempt
	stopping chan struct{}      // closed: write what is there, then end
	abort    context.Context    // done: end although not all is written
	ended    chan struct{}      // closed when the goroutine has ended

	failover bool // Config.Failover

	presence presence
	health   health // shared with Stats and Close
	refusals refusals

	// Owned by the goroutine.
	group       *group           // the one that is being written; after a failure, the one that does not count
	counts      Counts           // with this group
	self        *run             // of the collector's own records
	foreignRuns map[string]*run  // of foreign messages, by subject
	rejected    *logdir.File     // nil until something is rejected
	maxRuns     int              // of the table
	evictAt     int              // more than that if the last eviction found too few runs that may go
	joined      bool             // the log began to read its stream after the first message
	repaired    bool             // the next commit takes back the finding of damage
	reported    verdict.History  // the rejections that the log tells of
	line        []byte           // scratch
	decoded     []byte           // the lines of batches that are blocks, of the group that is being written
	retry       <-chan time.Time // not nil while stalled: when to try again
	loggedStall time.Time        // the beginning of the last stall that the log tells of
	loggedLost  uint64           // foreign messages lost, as far as the log tells

	// Owned by the goroutine, too: see settle.
	settlement *journal.Settlement // for the next group
	reviewing  bool                // likewise
	settled    bool                // the last group has let findings expire
}

// newWriter opens the log directory and everything that is written to. What is missing is the source.
func newWriter(ctx context.Context, p *plan) (*writer, error) {
	w := &writer{
		prefix: p.Prefix, started: time.Now(), failover: p.Failover,
		queue: source.NewQueue(p.Backlog), notes: newNotes(p.Diagnostics), table: &table{prefix: p.Prefix, takes: p.takes}, maxRuns: maxRuns,
		last: p.LastRecord, stepNow: make(chan chan struct{}), stopping: make(chan struct{}), ended: make(chan struct{}),
		every: min(time.Second, p.policy.Interval()),
		abort: context.Background(), foreignRuns: make(map[string]*run),
		health: health{calm: cmp.Or(p.calm, calm)},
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
	if w.router, err = p.openHandlers(dir, w.notes); err != nil {
		return nil, errors.Join(err, dir.Close())
	}
	w.group = &group{parts: make([]part, len(w.router.handlers))}
	w.table.recover(dir.Runs(), dir.Packed(), dir.History())
	w.reported = dir.History()
	w.self = w.addRun(record.Identity{App: ownApp, Worker: ownWorker, Run: cmp.Or(p.Run, wire.NewRun())})
	return w, nil
}

func (w *writer) run() {
	defer close(w.ended)
	check := time.NewTicker(w.every)
	defer check.Stop()
	stopping := w.stopping
	finalCheck := sync.OnceFunc(func() { // what happened in the last second belongs into the log and the verdict too
		w.router.awaitUserHandlers(w.abort)
		w.handleDirError(w.dir.CheckAll())
		w.periodicCheck()
	})
	for {
		ready, noted := w.queue.Ready, w.notes.ready
		if w.retry != nil {
			ready, noted = nil, nil // what arrives waits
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

// writeLast makes one attempt: a full disk must not hold up the end of a program whose records are all written.
func (w *writer) writeLast() {
	if w.last == nil {
		return
	}
	if level, msg, fields := w.last(); msg != "" {
		w.notes.record(level, msg, fields)
		w.step()
	}
}

// awaitNotes returns when the notes so far are committed, their commit has failed, or ctx has ended.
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

// step takes one group through the whole way.
func (w *writer) step() {
	w.reportRefusals()
	g := w.group
	g.notes = w.notes.take(g.notes)
	g.messages = w.queue.Take(g.messages, maxGroup)
	g.incidents = w.table.incidents() // after the messages: a gap is reported before what follows it
	if len(g.notes)+len(g.messages)+len(g.incidents)+len(w.presence.overdue) == 0 && !w.repaired && !w.reviewing && w.settlement == nil {
		return
	}
	w.health.writing(g.messages)
	err := w.fill(g)
	if err == nil {
		err = w.dir.Commit(g.commit())
	}
	w.decoded = w.decoded[:0]
	if cap(w.decoded) > 2*maxGroup {
		w.decoded = nil // something huge, once in a while: not kept for ever
	}
	if err != nil {
		w.dir.Discard()
		w.failed(err)
		return
	}
	w.committed(g)
}

// fill appends what the group holds to the files' buffers.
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
	if len(g.messages) > 0 && g.messages[0].At.Seq > 1 && w.dir.Position().Stream == "" {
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

// committed does what has waited for the commit. Numbers first, answers last: a publisher that has its answer finds itself in Stats.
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
	if w.source != nil { // Recover has none
		w.source.Committed(g.messages, g.answers)
	}
	w.health.committed()
	g.reset()
}

// failed stalls, and cuts off what the failed commit has left. Until the next attempt, which may be long on a full disk, whoever reads
// the files is to find whole lines. If this fails, that attempt does it.
func (w *writer) failed(err error) {
	w.stall(err)
	_ = w.dir.Recover()
}

// stall stops taking from the queue, for longer after each failure. Publishers go on as their buffers allow;
// nothing is acknowledged, nothing is lost.
func (w *writer) stall(err error) {
	delay, first := w.health.failed(err)
	if first {
		w.notes.log.Error("cannot write the log; retrying", "error", err)
	}
	w.retry = time.After(delay)
}

// resume goes back to the last commit, files and table together, and tries again.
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

// handleDirError takes an error of the log directory that no commit has met for a commit that failed: the files are not what
// was written, so nothing may be written to them before they have been opened anew and cut to the last commit.
// That is done now, and not when the next message comes, which on a quiet night may be hours.
func (w *writer) handleDirError(err error) {
	if err != nil && !errors.Is(err, logdir.ErrClosed) && w.retry == nil {
		w.failed(err)
	}
}

// periodicCheck is done once a second.
func (w *writer) periodicCheck() {
	w.health.turn()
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

func (w *writer) idle() bool {
	return w.queue.Stats().Messages == 0 && w.notes.empty() && len(w.table.incidents()) == 0 && w.retry == nil
}

// unwritten returns how many messages have arrived and are not committed, and how many of them nobody sends
// again. It may be called by any goroutine.
func (w *writer) unwritten() (messages, foreign int) {
	waiting := w.queue.Stats()
	messages, foreign = w.health.unwritten()
	return waiting.Messages + messages, waiting.Foreign + foreign
}
