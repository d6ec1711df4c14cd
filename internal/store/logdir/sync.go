package logdir

import (
	"cmp"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
)

// syncBytes begin a sync before its time. So much takes a disk some ten milliseconds. It also bounds what recovery reads
// again, and how long a stream holds what is in the files already.
const syncBytes = 32 << 20

// syncAtOnce is how many files are forced to the disk at the same time.
const syncAtOnce = 8

// syncing is a sync of everything that was committed when it began. The writer goes on writing meanwhile.
type syncing struct {
	upTo uint64 // the last entry then
	at   time.Time
	done chan struct{} // closed when err is set
	err  error
}

// startSync begins a sync; none may be under way.
func (d *Dir) startSync() {
	s := &syncing{upTo: d.journal.n, at: d.journal.at, done: make(chan struct{})}
	files, position := append(d.takeDirty(), d.journal.h), d.position
	d.unsynced, d.since = 0, time.Time{}
	d.syncing = s
	work := func() {
		defer close(s.done)
		if s.err = d.syncFiles(files); s.err == nil {
			d.synced.Store(&position)
		}
	}
	if d.opts.inline {
		work()
	} else {
		go work()
	}
}

// takeDirty returns the files that were written to since the last sync began, for the next one.
func (d *Dir) takeDirty() []filesystem.Handle {
	files := make([]filesystem.Handle, 0, len(d.dirty)+1)
	for _, f := range d.dirty {
		f.dirty = false
		files = append(files, f.h)
	}
	d.dirty = d.dirty[:0]
	return files
}

// syncFiles forces files to the disk.
func (d *Dir) syncFiles(files []filesystem.Handle) error {
	slots := make(chan struct{}, syncAtOnce)
	if d.opts.inline {
		slots = make(chan struct{}, 1)
	}
	errs := make([]error, len(files))
	var tasks sync.WaitGroup
	for i, f := range files {
		slots <- struct{}{}
		tasks.Go(func() {
			errs[i] = f.Sync()
			<-slots
		})
	}
	tasks.Wait()
	return cmp.Or(errs...)
}

// await returns when no sync is under way, and how the last one went.
func (d *Dir) await() error {
	s := d.syncing
	if s == nil {
		return nil
	}
	<-s.done
	d.syncing = nil
	if s.err != nil {
		return s.err
	}
	d.h.MarkSynced(s.upTo)
	d.journal.safe = s.at
	return nil
}

// poll is await, but for a sync that is not done yet.
func (d *Dir) poll() error {
	if d.syncing != nil {
		select {
		case <-d.syncing.done:
			return d.await()
		default:
		}
	}
	return nil
}

// syncAll returns when everything that is committed is on the disk.
func (d *Dir) syncAll() error {
	if err := d.await(); err != nil || len(d.h.Later) == 0 && len(d.dirty) == 0 {
		return err
	}
	d.startSync()
	return d.await()
}

// lazy leaves it to the operating system when to write to the disk: FSYNC=never.
type lazy struct{ filesystem.Root }

func (lazy) Sync(string) error { return nil }

func (l lazy) Open(name string, flag int) (filesystem.Handle, error) {
	h, err := l.Root.Open(name, flag)
	if err != nil {
		return nil, err
	}
	return lazyHandle{h}, nil
}

type lazyHandle struct{ filesystem.Handle }

func (lazyHandle) Sync() error { return nil }
