package embedded

import (
	"context"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/internal/worker/sender"
	"github.com/logbraid/logbraid/pkg/record"
)

// deathBufferSize holds the longest record of a death.
const deathBufferSize = 1 << 20

// remoteDeaths sends another server what dead workers have left, and then how they ended.
//
// There is no log directory for exit states, so a death waits in a buffer file of its own. The master keeps that file locked, or
// another publisher could deliver it ahead of the worker's last records. Once the master is gone, any publisher delivers it.
type remoteDeaths struct {
	m    *Master
	ctx  context.Context // of the goroutines that add starts
	stop context.CancelFunc
	turn chan struct{} // holds a token during deliver

	mu       sync.Mutex
	pending  []*remoteDeath
	retrying bool // a goroutine calls deliver until nothing is pending
}

type remoteDeath struct {
	worker
	id    record.Identity
	after []ring.Listed // the buffers of the worker and its output
	file  *ring.Ring    // nil if it could not be written
}

func newRemoteDeaths(m *Master) *remoteDeaths {
	ctx, stop := context.WithCancel(context.Background())
	return &remoteDeaths{m: m, ctx: ctx, stop: stop, turn: make(chan struct{}, 1)}
}

// add takes the state of an exit. The death, if it was one, is in a file when add returns.
func (r *remoteDeaths) add(exit exitState) {
	d := &remoteDeath{
		worker: worker{name: exit.Worker, pid: exit.PID, exit: &exit},
		id:     record.Identity{App: exit.App, Worker: exit.Worker, Run: exit.ID},
	}
	for _, b := range r.m.buffersOf(exit.Worker) {
		switch run := b.Info.Identity.Run; {
		case run == exit.Run:
			d.after = append(d.after, b)
		case b.Info.PID == exit.PID && !b.Info.Created.Before(r.m.began):
			d.after, d.run, d.fields = append(d.after, b), run, b.Info.Fields
			d.drain = &exitState{ID: exit.ID, App: exit.App, Time: exit.Time, Last: b.Stats.Last, Recovered: b.Stats.Held, Closed: b.Stats.Sealed}
		}
	}
	if lines := d.records(exit.Time); len(lines) > 0 {
		d.save(r.m.state.buffer(), r.m.cfg.Prefix, lines)
	} else if len(d.after) == 0 {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ctx.Err() != nil {
		d.release()
		return
	}
	r.pending = append(r.pending, d)
	if !r.retrying {
		r.retrying = true
		go r.retry()
	}
}

// save may fail, as on a full disk. The death is then lost if the master ends before the server is back.
func (d *remoteDeath) save(dir, prefix string, lines []*encode.Line) {
	if dir == "" {
		return
	}
	file, err := ring.Create(filepath.Join(dir, ring.FileName(d.id)), deathBufferSize, ring.Owner{Identity: d.id, Prefix: prefix})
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
func (d *remoteDeath) release() {
	if d.file != nil {
		_ = d.file.Close()
	}
}

func (r *remoteDeaths) retry() {
	for again := true; again; {
		if r.deliver(r.ctx) > 0 {
			time.Sleep(scanEvery)
		}
		r.mu.Lock()
		again = len(r.pending) > 0 && r.ctx.Err() == nil
		r.retrying = again
		r.mu.Unlock()
	}
}

// deliver drains the buffer directory, and sends the deaths that are due then. It returns how many are still pending.
func (r *remoteDeaths) deliver(ctx context.Context) (pending int) {
	select {
	case r.turn <- struct{}{}:
		defer func() { <-r.turn }()
	case <-ctx.Done():
		return len(r.list())
	}
	deaths, l := r.list(), r.m.reaper
	// What cannot be delivered stays in its file, and Close reports it.
	report, _ := sender.Drain(ctx, sender.DrainConfig{Dir: r.m.state.buffer(), Target: l.target, Progress: &l.delivered})
	l.orphans.add(report)
	for _, d := range deaths {
		if slices.ContainsFunc(d.after, func(b ring.Listed) bool { return b.Remaining() > 0 }) {
			continue
		}
		if ctx.Err() != nil || l.write(ctx, &d.worker) != nil {
			break
		}
		if d.file != nil {
			_ = d.file.Remove() // one that stays costs a duplicate, which is not written
		}
		r.mu.Lock()
		r.pending = slices.DeleteFunc(r.pending, func(other *remoteDeath) bool { return other == d })
		r.mu.Unlock()
	}
	return len(r.list())
}

func (r *remoteDeaths) list() []*remoteDeath {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.pending)
}

// close returns how many deaths are neither delivered nor in a file.
func (r *remoteDeaths) close() (lost int) {
	r.stop()
	r.turn <- struct{}{} // for good
	for _, d := range r.list() {
		d.release()
		if d.file == nil && d.died() {
			lost++
		}
	}
	if link := r.m.reaper.link; link != nil {
		link.Close()
	}
	return lost
}
