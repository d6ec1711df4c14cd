package embedded

import (
	"context"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/internal/worker/sender"
	"github.com/logbraid/logbraid/pkg/record"
)

// deathBufferSize holds the longest record of a death.
const deathBufferSize = 1 << 20

// deathForwarder sends the buffers of dead workers to another server, and then their endings.
//
// There is no log directory for exit states, so a death waits in a buffer file of its own. The master keeps that file locked, or
// another publisher could deliver it ahead of the worker's last records. Once the master is gone, any publisher delivers it.
type deathForwarder struct {
	master      *Master
	ctx         context.Context // of the goroutines that add starts
	stop        context.CancelFunc
	deliverLock chan struct{} // holds a token during deliver

	mu       sync.Mutex
	pending  []*pendingDeath
	retrying bool // a goroutine calls deliver until nothing is pending
}

type pendingDeath struct {
	workerRun
	id      record.Identity
	buffers []ring.FileStatus // the buffers of the worker and its output
	file    *ring.Ring        // nil if it could not be written
}

func newDeathForwarder(m *Master) *deathForwarder {
	ctx, stop := context.WithCancel(context.Background())
	return &deathForwarder{master: m, ctx: ctx, stop: stop, deliverLock: make(chan struct{}, 1)}
}

// add queues a worker's exit. The death, if it was one, is in a file when add returns.
func (f *deathForwarder) add(exit exitState) {
	d := &pendingDeath{
		workerRun: workerRun{name: exit.Worker, pid: exit.PID, exit: &exit},
		id:        record.Identity{App: exit.App, Worker: exit.Worker, Run: exit.ID},
	}
	for _, b := range f.master.listWorkerBuffers(exit.Worker) {
		switch run := b.Info.Identity.Run; {
		case run == exit.Run:
			d.buffers = append(d.buffers, b)
		case b.Info.PID == exit.PID && !b.Info.Created.Before(f.master.startedAt):
			d.buffers = append(d.buffers, b)
			d.run = run
			d.fields = b.Info.Fields
			d.bufferPath = b.Path
			d.drainState = &exitState{
				ID:        exit.ID,
				App:       exit.App,
				Time:      exit.Time,
				LastSeq:   b.Stats.LastSeq,
				Recovered: b.Stats.Pending,
				Closed:    b.Stats.Sealed,
			}
		}
	}
	if lines := d.endingRecords(exit.Host, exit.Time); len(lines) > 0 {
		token, _ := natsconn.JoinToken(f.master.reaper.target.NATS)
		owner := ring.Owner{Identity: d.id, SubjectPrefix: f.master.cfg.Prefix, LogKey: token.LogKey()}
		d.save(f.master.stateDir.bufferDir(), owner, lines)
	} else if len(d.buffers) == 0 {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.ctx.Err() != nil {
		d.release()
		return
	}
	f.pending = append(f.pending, d)
	if !f.retrying {
		f.retrying = true
		go f.retry()
	}
}

// save may fail, as on a full disk. The death is then lost if the master ends before the server is back.
func (d *pendingDeath) save(dir string, owner ring.Owner, lines []*encode.Line) {
	if dir == "" {
		return
	}
	file, err := ring.Create(filepath.Join(dir, ring.FileName(d.id)), deathBufferSize, owner)
	if err != nil {
		return
	}
	for _, line := range lines {
		if _, err := file.Append(line.Finish(deathBufferSize/4), 100); err != nil {
			_ = file.Remove()
			return
		}
	}
	file.Seal()
	d.file = file
}

// release leaves the death to other publishers.
func (d *pendingDeath) release() {
	if d.file != nil {
		_ = d.file.Close()
	}
}

func (f *deathForwarder) retry() {
	for again := true; again; {
		if f.deliver(f.ctx) > 0 {
			time.Sleep(scanEvery)
		}
		f.mu.Lock()
		again = len(f.pending) > 0 && f.ctx.Err() == nil
		f.retrying = again
		f.mu.Unlock()
	}
}

// deliver drains the buffer directory, and sends the deaths that are due then. It returns how many are still pending.
func (f *deathForwarder) deliver(ctx context.Context) (pending int) {
	select {
	case f.deliverLock <- struct{}{}:
		defer func() { <-f.deliverLock }()
	case <-ctx.Done():
		return len(f.list())
	}
	deaths := f.list()
	l := f.master.reaper
	// What cannot be delivered stays in its file, and Close reports it.
	cfg := sender.DrainConfig{Dir: f.master.stateDir.bufferDir(), Target: l.target, AckCount: &l.leftoverAcks}
	_, _ = sender.Drain(ctx, cfg)
	for _, d := range deaths {
		unacked := slices.ContainsFunc(d.buffers, func(b ring.FileStatus) bool { return b.RecountUnacked() > 0 })
		if unacked || l.awaitsDrain(&d.workerRun) {
			continue
		}
		if ctx.Err() != nil || l.logEnding(ctx, &d.workerRun) != nil {
			break
		}
		if d.file != nil {
			_ = d.file.Remove() // one that stays costs a duplicate, which is not written
		}
		f.mu.Lock()
		f.pending = slices.DeleteFunc(f.pending, func(other *pendingDeath) bool { return other == d })
		f.mu.Unlock()
	}
	return len(f.list())
}

func (f *deathForwarder) list() []*pendingDeath {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.pending)
}

// close returns how many deaths are neither delivered nor in a file.
func (f *deathForwarder) close() (lost int) {
	f.stop()
	f.deliverLock <- struct{}{} // never released
	for _, d := range f.list() {
		d.release()
		if d.file == nil && d.needsEndingRecord() {
			lost++
		}
	}
	if link := f.master.reaper.link; link != nil {
		link.Close()
	}
	return lost
}
