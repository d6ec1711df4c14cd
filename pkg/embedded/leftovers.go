package embedded

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/internal/worker/sender"
	"github.com/logbraid/logbraid/pkg/record"
)

const (
	// scanEvery is how often the buffer directory is scanned. Slow scans stretch the interval up to scanAtMost: a
	// thousand workers at 50 µs each would use a fifth of a CPU. A worker's last records are in the log within a second
	// of its death.
	scanEvery  = 250 * time.Millisecond
	scanAtMost = 800 * time.Millisecond

	// expireEvery is how often the tokens of open connections are compared with their files.
	expireEvery = 2 * time.Second
)

// leftovers is the goroutine that delivers the buffers of dead workers, and logs how they ended (deaths.go):
//
//	onConnect ---------------------> run, pid -+
//	buffer files --sender.Drain--> collector   |
//	     run, pid, closed or not --------------+--> a record, when all is known or exitWait is over
//	Exited: pid, exit status or signal --------+
type leftovers struct {
	m     *Master
	notes notes
	stop  context.CancelFunc
	done  chan struct{}
	wake  chan struct{} // holds a token when a scan is to begin at once

	delivered atomic.Uint64 // acknowledgements for leftovers
	orphans   orphans

	mu         sync.Mutex
	connected  []ring.Listed  // buffers of newly connected workers, for the next scan
	exits      []note         // from Exited, likewise
	supervised map[int]string // workers whose exit will be reported, by process id
	crashes    []string       // files with crash outputs of masters
	lastDeath  time.Time      // of a worker that was not stopped

	// Owned by the goroutine.
	workers []*worker       // alive, or dead and not reported yet
	filed   map[string]bool // IDs of the notes that the last scan has seen
	scanned time.Time       // when the last scan began
	awaited map[int]string  // supervised, as of the last scan; a standby's workers have no name
	link    *sender.Link    // for the records of deaths; nil before the first
	failure string          // Drain's last error, so that it is logged once
}

// worker is one run of a worker, as far as the master knows it.
type worker struct {
	name string
	pid  int
	run  string // "": its process has ended, and it had neither connected nor left a buffer

	fields string // constant fields of the process, for the record of its death

	buffer   string    // path of its buffer file
	seen     time.Time // when its buffer file was last seen
	drain    *note     // set once its process is dead and the buffer is delivered
	exit     *note     // nil: not known
	reported bool      // its death has been logged
	logged   bool      // and with it its tasks
}

// unclosed reports whether the worker left its publisher open, and that has not been logged yet.
func (w *worker) unclosed() bool { return w.drain != nil && !w.drain.Closed && !w.reported }

func newLeftovers(m *Master) *leftovers {
	return &leftovers{
		m: m, notes: notes{m.state.deaths(), m.cfg.Diagnostics},
		done: make(chan struct{}), wake: make(chan struct{}, 1), supervised: map[int]string{},
	}
}

// start picks up the deaths and crashes that earlier masters could not log, and starts the goroutine.
func (l *leftovers) start() {
	for _, n := range l.notes.load(func(string) bool { return true }) {
		switch {
		case n.Exit == nil:
			l.drained(n)
		case !n.filed(): // every scan picks up the others
			l.mu.Lock()
			l.exits = append(l.exits, n)
			l.mu.Unlock()
		}
	}
	l.addCrashes(l.m.earlierCrashes()...)
	ctx, stop := context.WithCancel(context.Background())
	l.stop = stop
	go l.watch(ctx)
}

// onConnect records the runs of a worker that is connecting. A short run may end, and remove its buffer file, before
// the next scan.
func (l *leftovers) onConnect(name string) {
	now := l.m.buffersOf(name)
	l.mu.Lock()
	l.connected = append(l.connected, now...)
	l.mu.Unlock()
}

// scanNow triggers a scan at once.
func (l *leftovers) scanNow() {
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

// finish stops the goroutine and runs a last scan, which may take until ctx ends.
func (l *leftovers) finish(ctx context.Context) {
	l.stop()
	<-l.done
	l.scan(ctx)
	l.reportCrashes(ctx)
	l.report(ctx, true)
	l.sweepTasks()
	if l.link != nil {
		l.link.Close()
	}
}

func (l *leftovers) watch(ctx context.Context) {
	defer close(l.done)
	next := time.NewTimer(scanEvery)
	defer next.Stop()
	var expired, swept, sweptTasks time.Time
	for first := true; first || ctx.Err() == nil; first = false { // even the shortest job sweeps once
		began := time.Now()
		l.scan(ctx)
		l.reportCrashes(ctx)
		l.report(ctx, false)
		if time.Since(sweptTasks) >= remember {
			sweptTasks = time.Now()
			l.sweepTasks()
		}
		if time.Since(swept) >= sweepEvery {
			swept = time.Now()
			l.m.auth.sweep(l.names(), swept)
		}
		if l.m.restoreState() && time.Since(expired) >= expireEvery {
			l.m.auth.expire(l.m.server.running())
			expired = time.Now()
		}
		next.Reset(min(max(scanEvery, 20*time.Since(began)), scanAtMost))
		select {
		case <-ctx.Done():
		case <-next.C:
		case <-l.wake:
		}
	}
}

// scan lists the buffers, delivers those of dead workers, and then processes the calls of Exited. This order ensures
// that an exited process can be matched to its run.
func (l *leftovers) scan(ctx context.Context) {
	now, present := time.Now(), l.m.buffers("")
	l.mu.Lock()
	connected, exits := l.connected, l.exits
	l.connected, l.exits = nil, nil
	l.scanned, l.awaited = now, maps.Clone(l.supervised)
	l.mu.Unlock()
	for _, pid := range l.notes.expected() { // before their notes, so that no exit is missed between the two
		if _, own := l.awaited[pid]; !own {
			l.awaited[pid] = ""
		}
	}
	exits = append(exits, l.filedExits()...)
	for _, b := range slices.Concat(present, connected) {
		w := l.worker(b.Info.Identity, b.Info.PID)
		w.seen, w.fields, w.buffer = now, b.Info.Fields, b.Path
	}
	err := l.drain(ctx)
	failure := fmt.Sprint(err)
	if err != nil && failure != l.failure && ctx.Err() == nil {
		l.m.cfg.Diagnostics.Error("deliver the buffers of dead workers", "error", err)
	}
	l.failure = failure
	for _, e := range exits {
		l.exited(e)
	}
}

// filedExits returns the exits that jobs which share the directory have reported since the last scan.
func (l *leftovers) filedExits() []note {
	present := map[string]bool{}
	notes := l.notes.load(func(id string) bool {
		present[id] = true
		return !l.filed[id]
	})
	l.filed = present
	return slices.DeleteFunc(notes, func(n note) bool { return !n.filed() })
}

// target uses the current prefix, whichever prefix the workers used.
func (l *leftovers) target() sender.Target {
	if l.m.remote != nil {
		return l.m.remote.deaths.target
	}
	return sender.Target{
		NATS: l.m.inProcess("dead workers"), Prefix: l.m.cfg.Prefix, Stream: l.m.cfg.Stream.Name,
		BatchCompression: l.m.cfg.BatchCompression, Diagnostics: l.m.cfg.Diagnostics,
	}
}

func (l *leftovers) drain(ctx context.Context) (all error) {
	cfg := sender.DrainConfig{Target: l.target(), Progress: &l.delivered, Delivered: func(run sender.Run) error {
		n := note{
			ID: deathRun(run.Run), Time: time.Now(), App: run.App, Worker: run.Worker, PID: run.PID, Run: run.Run,
			Fields: run.Fields, Last: run.Last, Recovered: run.Sent, Closed: run.Closed,
		}
		l.m.noteTasks(&n)
		if l.drained(n).unclosed() {
			l.notes.save(n)
		}
		return nil
	}}
	for i, dir := range l.m.state.bufferDirs {
		cfg.Dir = dir
		report, err := sender.Drain(ctx, cfg)
		l.orphans.add(report)
		if i == 0 || !errors.Is(err, fs.ErrNotExist) {
			all = errors.Join(all, err)
		}
	}
	return all
}

func (l *leftovers) drained(n note) *worker {
	w := l.worker(record.Identity{Worker: n.Worker, Run: n.Run}, n.PID)
	w.seen, w.fields, w.drain = time.Now(), n.Fields, &n
	return w
}

// exited assigns an exit to the run of its process. A process may have had several publishers; an unclosed one with the
// worker's name is preferred. If the process ended as expected, none of them counts as dead.
func (l *leftovers) exited(e note) {
	var found *worker
	for _, w := range l.workers {
		switch {
		case w.pid != e.PID || w.exit != nil:
		case e.Exit.Expected && w.unclosed():
			l.notes.remove(w.drain)
			w.reported = true
		case w.isSubjectOf(e) && w.preferredTo(found):
			found = w
		}
	}
	if found == nil {
		found = &worker{name: e.Worker, pid: e.PID}
		l.workers = append(l.workers, found)
	}
	found.exit = &e
}

// preferredTo reports whether w replaces an earlier candidate for an exit, which may be nil.
func (w *worker) preferredTo(earlier *worker) bool {
	return earlier == nil || w.unclosed() || !earlier.unclosed()
}

// isSubjectOf reports whether the record of an exit of w's process belongs to w. A nested master logs under a name of its
// own, not under the one that its wrapper knows.
func (w *worker) isSubjectOf(exit note) bool {
	nested := w.name == ownName && wire.JobOf(w.run) == wire.JobOf(exit.ID)
	return w.name == exit.Worker || nested
}

// worker returns the entry of a run, and creates it if necessary.
func (l *leftovers) worker(id record.Identity, pid int) *worker {
	i := slices.IndexFunc(l.workers, func(w *worker) bool { return w.run == id.Run })
	if i < 0 {
		i = len(l.workers)
		l.workers = append(l.workers, &worker{name: id.Worker, pid: pid, run: id.Run})
	}
	return l.workers[i]
}

// names returns the names of the running workers, as of the last scan.
func (l *leftovers) names() []string {
	names := slices.Collect(maps.Values(l.awaited))
	for _, w := range l.workers {
		names = append(names, w.name)
	}
	return names
}
