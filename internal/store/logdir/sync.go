package logdir

import (
	"cmp"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
)

// maxUnsyncedBytes is the amount of unsynced data that starts a sync early. A disk writes that much in some tens of milliseconds.
// It also bounds how much recovery rereads, and how long a stream retains records that are already in the files.
const maxUnsyncedBytes = 32 << 20

// syncConcurrency is how many files are synced concurrently.
const syncConcurrency = 8

// backgroundSync is a background sync of everything that was committed when it began. The writer keeps writing meanwhile.
type backgroundSync struct {
	upTo uint64 // the last entry when the sync began
	at   time.Time
	done chan struct{} // closed when err is set
	err  error
}

// RequestSync makes Maintain start the next sync without waiting for the policy's interval. Any goroutine may call it.
func (d *Dir) RequestSync() { d.syncRequested.Store(true) }

// startSync starts a sync. No other may be in progress.
func (d *Dir) startSync() {
	s := &backgroundSync{upTo: d.journal.lastEntry, at: d.journal.lastTime, done: make(chan struct{})}
	files, position := append(d.takeDirty(), d.journal.file), d.position
	d.unsyncedBytes, d.unsyncedSince = 0, time.Time{}
	d.syncRequested.Store(false)
	d.activeSync = s
	work := func() {
		defer close(s.done)
		s.err = d.syncFiles(files)
		if s.err == nil {
			d.syncedPosition.Store(&position)
		}
	}
	if d.opts.synchronous {
		work()
	} else {
		go work()
	}
}

// takeDirty returns the handles of the files written since the last sync began, and marks the files clean.
func (d *Dir) takeDirty() []filesystem.Handle {
	files := make([]filesystem.Handle, 0, len(d.dirtyFiles)+1)
	for _, f := range d.dirtyFiles {
		f.dirty = false
		files = append(files, f.file)
	}
	d.dirtyFiles = d.dirtyFiles[:0]
	return files
}

// syncFiles syncs files concurrently, and returns the first error.
func (d *Dir) syncFiles(files []filesystem.Handle) error {
	slots := make(chan struct{}, syncConcurrency)
	if d.opts.synchronous {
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

// awaitSync waits for the sync in progress, if any, and returns its error. On success it marks the sync's entries as synced.
func (d *Dir) awaitSync() error {
	s := d.activeSync
	if s == nil {
		return nil
	}
	<-s.done
	d.activeSync = nil
	if s.err != nil {
		return s.err
	}
	d.history.MarkSynced(s.upTo)
	d.journal.syncedTime = s.at
	return nil
}

// pollSync is like awaitSync, but returns nil at once if the sync is still running.
func (d *Dir) pollSync() error {
	if d.activeSync != nil {
		select {
		case <-d.activeSync.done:
			return d.awaitSync()
		default:
		}
	}
	return nil
}

// syncAll syncs everything that is committed, and waits for that.
func (d *Dir) syncAll() error {
	if err := d.awaitSync(); err != nil || len(d.history.Entries) == 0 && len(d.dirtyFiles) == 0 {
		return err
	}
	d.startSync()
	return d.awaitSync()
}

// noSyncRoot implements FSYNC=never by making every sync a no-op.
type noSyncRoot struct{ filesystem.Root }

func (noSyncRoot) Sync(string) error { return nil }

func (r noSyncRoot) Open(name string, flag int) (filesystem.Handle, error) {
	h, err := r.Root.Open(name, flag)
	if err != nil {
		return nil, err
	}
	return noSyncHandle{h}, nil
}

type noSyncHandle struct{ filesystem.Handle }

func (noSyncHandle) Sync() error { return nil }
