package embedded

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/logbraid/logbraid/internal/worker/ring"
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
	m    *Master
	stop context.CancelFunc
	done chan struct{}
	wake chan struct{} // holds a token when a scan is to begin at once

	delivered atomic.Uint64 // acknowledgements for leftovers

	mu    sync.Mutex
	met   []buffer // of workers that have connected, not looked at yet
	exits []worker // from Exited, likewise

	// Of the goroutine alone.
	workers []worker // that live, or have died and are not reported yet
	failure string   // what Drain said last, so that it is logged once
}

// worker is one run of a worker, as far as the master knows it.
type worker struct {
	name string
	pid  int
	run  string // "": its process has ended, and it had neither connected nor left a buffer
	last uint64 // seq, of a run that was drained

	fields string // constant fields of the process, for the record of its death

	recovered uint64           // records that were still in its buffer when it had died
	seen      time.Time        // when its buffer file was there last
	drained   bool             // its process is gone and the buffer delivered
	unclosed  bool             // and its publisher had not been closed
	exit      *os.ProcessState // nil: not known
}

func newLeftovers(m *Master) *leftovers {
	return &leftovers{m: m, done: make(chan struct{}), wake: make(chan struct{}, 1)}
}

func (l *leftovers) start() {
	ctx, stop := context.WithCancel(context.Background())
	l.stop = stop
	go l.watch(ctx)
}

// meet notes which runs a worker has that is connecting. A short one may be over, and its buffer file removed, before the
// next scan.
func (l *leftovers) meet(name string) {
	now := l.m.buffers(strings.TrimSuffix(ring.FileName(record.Identity{Worker: name}), ring.Suffix))
	l.mu.Lock()
	l.met = append(l.met, now...)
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
	l.report(true)
}

func (l *leftovers) watch(ctx context.Context) {
	defer close(l.done)
	next := time.NewTimer(scanEvery)
	defer next.Stop()
	var expired time.Time
	for ctx.Err() == nil {
		began := time.Now()
		l.scan(ctx)
		l.report(false)
		if time.Since(expired) >= expireEvery {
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
	now, there := time.Now(), l.m.buffers("")
	l.mu.Lock()
	there = append(there, l.met...)
	exits := l.exits
	l.met, l.exits = nil, nil
	l.mu.Unlock()
	for _, b := range there {
		w := l.worker(b.info.Identity, b.info.PID)
		w.seen, w.fields = now, b.info.Fields
	}

	// Under the prefix that is read now, whatever it was when they lived.
	report, err := sender.Drain(ctx, sender.DrainConfig{
		Dir: l.m.state.buffer(), Progress: &l.delivered,
		Target: sender.Target{
			NATS: l.m.inProcess("dead workers"), Prefix: l.m.cfg.Prefix, Stream: l.m.cfg.Stream.Name,
			BatchCompression: l.m.cfg.BatchCompression, Diagnostics: l.m.cfg.Diagnostics,
		},
	})
	failure := fmt.Sprint(err)
	if err != nil && failure != l.failure && ctx.Err() == nil {
		l.m.cfg.Diagnostics.Error("deliver the buffers of dead workers", "error", err)
	}
	l.failure = failure
	for _, run := range report.Runs {
		w := l.worker(run.Identity, run.PID)
		w.seen, w.drained, w.unclosed, w.last, w.recovered = now, true, !run.Closed, run.Last, run.Sent
	}
	for _, e := range exits {
		// A process may have had several publishers of one name: the one that it did not close tells most.
		found := -1
		for i, w := range l.workers {
			if w.pid == e.pid && w.name == e.name && w.exit == nil && (found < 0 || w.unclosed || !l.workers[found].unclosed) {
				found = i
			}
		}
		if found < 0 {
			l.workers = append(l.workers, e)
		} else {
			l.workers[found].exit = e.exit
		}
	}
}

// worker gives the entry of a run.
func (l *leftovers) worker(id record.Identity, pid int) *worker {
	i := slices.IndexFunc(l.workers, func(w worker) bool { return w.run == id.Run })
	if i < 0 {
		i = len(l.workers)
		l.workers = append(l.workers, worker{name: id.Worker, pid: pid, run: id.Run})
	}
	return &l.workers[i]
}
