package embedded

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/internal/worker/sender"
	"github.com/logbraid/logbraid/pkg/record"
)

const (
	// scanEvery is how often the buffer directory is looked through, less often when that takes long: a thousand
	// workers, 50 us each, would be a fifth of a processor. A worker's last records are in the log within a second
	// of its death.
	scanEvery  = 250 * time.Millisecond
	scanAtMost = 800 * time.Millisecond

	// expireEvery is how often the tokens of open connections are compared with their files.
	expireEvery = 2 * time.Second
)

// leftovers is the goroutine that delivers the buffers of workers that are gone, and says in the log how they ended
// (deaths.go):
//
//	meet: a worker connects ------> run, pid --+
//	buffer files --sender.Drain--> collector |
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
	connected  []ring.Listed  // of workers that have connected, not looked at yet
	exits      []note         // from Exited, likewise
	supervised map[int]string // workers whose exit will be reported, by process id
	crashes    []string       // files with crash outputs of masters

	// Of the goroutine alone.
	workers []*worker       // that live, or have died and are not reported yet
	filed   map[string]bool // IDs of the notes that the last scan has seen
	scanned time.Time       // when the last scan began
	awaited map[int]string  // supervised, as it was then
	link    *sender.Link    // for the records of deaths; nil before the first
	failure string          // what Drain said last, so that it is logged once
}

// worker is one run of a worker, as far as the master knows it.
type worker struct {
	name string
	pid  int
	run  string // "": its process has ended, and it had neither connected nor left a buffer

	fields string // constant fields of the process, for the record of its death

	buffer   string    // path of its buffer file
	seen     time.Time // when its buffer file was there last
	drain    *note     // its process is gone and the buffer delivered; nil: not so
	exit     *note     // nil: not known
	reported bool      // the log says that it died
}

// unclosed reports whether the worker left its publisher open, and the log does not say so yet.
func (w *worker) unclosed() bool { return w.drain != nil && !w.drain.Closed && !w.reported }

func newLeftovers(m *Master) *leftovers {
	return &leftovers{
		m: m, notes: notes{m.state.deaths(), m.cfg.Diagnostics},
		done: make(chan struct{}), wake: make(chan struct{}, 1), supervised: map[int]string{},
	}
}

// start takes up what earlier masters could not log any more.
func (l *leftovers) start() {
	for _, n := range l.notes.load(func(string) bool { return true }) {
		switch {
		case n.Exit == nil:
			l.drained(n)
		case wire.JobOf(n.ID) == "": // each scan takes the others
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

// onConnect notes which runs a worker has that is connecting. A short one may be over, and its buffer file removed, before the
// next scan.
func (l *leftovers) onConnect(name string) {
	now := l.m.buffers(strings.TrimSuffix(ring.FileName(record.Identity{Worker: name}), ring.Suffix))
	l.mu.Lock()
	l.connected = append(l.connected, now...)
	l.mu.Unlock()
}

// scanNow has the next scan begin at once.
func (l *leftovers) scanNow() {
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

// finish ends the goroutine after a last scan, for which it may take until ctx ends.
func (l *leftovers) finish(ctx context.Context) {
	l.stop()
	<-l.done
	l.scan(ctx)
	l.reportCrashes(ctx)
	l.report(ctx, true)
	if l.link != nil {
		l.link.Close()
	}
}

func (l *leftovers) watch(ctx context.Context) {
	defer close(l.done)
	next := time.NewTimer(scanEvery)
	defer next.Stop()
	var expired, swept time.Time
	for first := true; first || ctx.Err() == nil; first = false { // the shortest job sweeps, too
		began := time.Now()
		l.scan(ctx)
		l.reportCrashes(ctx)
		l.report(ctx, false)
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

// scan looks which buffers are there, delivers those of the dead, and takes over the calls of Exited. In this order a
// process that has ended is known by its run.
func (l *leftovers) scan(ctx context.Context) {
	now, present := time.Now(), l.m.buffers("")
	l.mu.Lock()
	connected, exits := l.connected, l.exits
	l.connected, l.exits = nil, nil
	l.scanned, l.awaited = now, maps.Clone(l.supervised)
	l.mu.Unlock()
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
		return wire.JobOf(id) != "" && !l.filed[id]
	})
	l.filed = present
	return slices.DeleteFunc(notes, func(n note) bool { return n.Exit == nil })
}

// target is under the prefix that is read now, whatever it was when the workers lived.
func (l *leftovers) target() sender.Target {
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

// exited gives an exit to the run of its process. A process may have had several publishers: the one of its own name that
// it did not close tells most, and if it ended as expected none of them has died.
func (l *leftovers) exited(e note) {
	var found *worker
	for _, w := range l.workers {
		switch {
		case w.pid != e.PID || w.exit != nil:
		case e.Exit.Expected && w.unclosed():
			l.notes.remove(w.drain)
			w.reported = true
		case w.name == e.Worker && (found == nil || w.unclosed() || !found.unclosed()):
			found = w
		}
	}
	if found == nil {
		found = &worker{name: e.Worker, pid: e.PID}
		l.workers = append(l.workers, found)
	}
	found.exit = &e
}

// worker gives the entry of a run.
func (l *leftovers) worker(id record.Identity, pid int) *worker {
	i := slices.IndexFunc(l.workers, func(w *worker) bool { return w.run == id.Run })
	if i < 0 {
		i = len(l.workers)
		l.workers = append(l.workers, &worker{name: id.Worker, pid: pid, run: id.Run})
	}
	return l.workers[i]
}

// names are those of the workers that run, as of the last scan.
func (l *leftovers) names() []string {
	names := slices.Collect(maps.Values(l.awaited))
	for _, w := range l.workers {
		names = append(names, w.name)
	}
	return names
}
