package logdir

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// Dir owns a log directory and all log files below it. One goroutine, the writer, calls its methods; Synced may be called
// by any.
//
// After an error of Commit, Check or Rotate nothing is committed any more until Recover has succeeded.
type Dir struct {
	opts Options // complete
	path string  // absolute

	root   filesystem.Root
	id     filesystem.FileID
	link   bool // path was a symbolic link at the start: that is how it was set up, and no attack
	lock   filesystem.Lock
	lockID filesystem.FileID

	journal *journalFile
	// h is what the journal says: everything up to the last sync, and the commits since.
	h        *journal.History
	last     uint64   // the entry of the last commit that has succeeded; 0 before the first journal
	position Position // of the last commit

	files      map[string]*File // by path
	open       int              // files with a handle
	touched    []*File          // appended to since the last Commit
	kept       int              // bytes of the buffers of all files that are not touched
	keeper     *keeper
	families   []Family
	outputs    []layout.Output
	suspect    bool // somebody has taken a file away since the last audit
	intact     bool // see Intact
	auditedAt  time.Time
	auditAfter time.Duration
	swept      time.Time // when rotated files were last looked after
	sweepEvery time.Duration
	failed     error     // why nothing is committed until Recover; ErrClosed after Close
	dirty      []*File   // written since the last sync began
	unsynced   int64     // so many bytes
	since      time.Time // when the first commit since then was made; zero: there is none
	syncing    *syncing  // a sync under way; nil: none
	synced     atomic.Pointer[Position]
	fresh      bool // there was no log
}

// Open locks the directory at path, which is made where it is missing, and recovers what is in it. Damage does not keep it from
// starting: it is reported, and what is cut off is kept aside. ctx ends the reading of all log files after the journal was lost, which can
// take minutes.
//
// Errors are filesystem.ErrLocked, the context's, or say what cannot be read or made.
func Open(ctx context.Context, path string, o Options) (*Dir, error) {
	o = o.complete()
	absolute, err := filepath.Abs(path)
	if err != nil {
		return nil, fmt.Errorf("open log directory: %w", err)
	}
	d := &Dir{opts: o, path: absolute, files: map[string]*File{}, sweepEvery: sweepEvery}
	if err := d.start(ctx); err != nil {
		d.release()
		return nil, fmt.Errorf("open log directory %s: %w", path, err)
	}
	d.keeper = newKeeper(d)
	return d, nil
}

func (d *Dir) start(ctx context.Context) (err error) {
	if err := d.acquire(); err != nil {
		return err
	}
	if err := d.restore(ctx); err != nil {
		return err
	}
	s := d.h.Base
	if s.Shared = s.Shared || d.opts.Shared; s.Shared {
		s.DoubtRuns()
	}
	s.MarkQuiet(d.opts.Clock())
	if d.opts.InUse != nil {
		s.Pack(d.opts.Clock(), d.opts.InUse)
	}
	migrated := d.h.Binary
	err = d.resume()
	if errors.Is(err, errNewJournal) && d.makeRoom() {
		err = d.renewJournal()
	}
	if err != nil {
		return err
	}
	if migrated {
		_ = d.root.Remove(journalCopy) // nothing reads it beside a JSON journal
	}
	return nil
}

// resume ends a recovery: it brings the catalog up to date and begins a new journal.
func (d *Dir) resume() error {
	if err := d.recoverStaged(); err != nil {
		return err
	}
	if err := d.adoptFiles(); err != nil {
		return err
	}
	d.h.Base.Apply(d.audit())
	d.audited()
	return d.renewJournal()
}

// NoteOutputs leaves a note of the file handlers for readers, and again whenever the directory has to be recreated.
func (d *Dir) NoteOutputs(outputs []layout.Output) error {
	d.outputs = outputs
	err := layout.WriteOutputs(d.path, outputs)
	if all, ok := layout.ReadOutputs(d.path); ok && err == nil {
		d.outputs = all // with the former handlers, whose files the catalog still lists
	}
	return err
}

// restore brings runs and files to the last commit, or makes the table of runs anew.
func (d *Dir) restore(ctx context.Context) (err error) {
	if d.h, err = readJournal(d.root); err != nil {
		return err
	}
	if d.h.Damage == nil {
		r, err := d.inspect(d.h)
		if err != nil {
			return err
		}
		if d.h.Damage = r.stale(); d.h.Damage == nil {
			// With FSYNC=always the last commit may be one whose sync failed before the process died. Whoever sends it again is
			// answered at once, so it has to get to the disk now.
			return r.apply(d.opts.Sync == Always)
		}
		for _, e := range d.h.Later[:r.n] {
			d.h.Base.Apply(e)
		}
	}
	return d.rebuild(ctx)
}

func (d *Dir) acquire() (err error) {
	system := d.opts.FS
	if d.root, err = system.Open(d.path); err != nil {
		return err
	}
	if d.opts.Sync == Never {
		d.root = lazy{d.root}
	}
	info, err := system.Stat(d.path)
	if err != nil {
		return err
	}
	d.id, d.link = info.ID, info.Mode&fs.ModeSymlink != 0
	if err := d.root.Mkdir(stateDir); err != nil {
		return err
	}
	if d.lock, err = system.Lock(filepath.Join(d.path, filepath.FromSlash(lockName))); err != nil {
		return err
	}
	// The lock was taken by path. Is it the one in the directory that is open?
	if info, err = d.root.Lstat(lockName); err != nil {
		return err
	}
	d.lockID = info.ID
	return d.held()
}

// owned fails, for good, once another machine has taken the lock: its journal has replaced what we know.
func (d *Dir) owned() error {
	if d.lock == nil {
		return nil
	}
	if err := d.lock.Check(); err != nil {
		return fmt.Errorf("%w; this collector has stopped writing: restart it once the other has ended, or with a directory of its own", err)
	}
	return nil
}

// held is nil while path leads to the directory that is open, and the lock in it is the one that we hold.
func (d *Dir) held() error {
	if err := d.owned(); err != nil {
		return err
	}
	if info, err := d.opts.FS.Stat(d.path); err != nil || info.ID != d.id {
		return fmt.Errorf("%w: %s was removed or replaced", ErrLost, d.path)
	}
	if info, err := d.root.Lstat(lockName); err != nil || info.ID != d.lockID {
		return fmt.Errorf("%w: its lock file was removed", ErrLost)
	}
	return nil
}

// release lets go of the directory and its lock.
func (d *Dir) release() {
	if d.journal != nil {
		_ = d.journal.h.Close()
	}
	if d.lock != nil {
		_ = d.lock.Close()
	}
	if d.root != nil {
		_ = d.root.Close()
	}
	d.journal, d.lock, d.root = nil, nil, nil
}

// renewJournal begins a new journal with everything that is known, all of which is on the disk.
func (d *Dir) renewJournal() error {
	if d.journal != nil {
		_ = d.journal.h.Close() // first: on FAT and SMB, Windows replaces no open file. After an error, recovery makes another
	}
	s := d.h.Base
	j, err := newJournal(d.root, d.opts.FS.Boot(d.path), s, d.opts.Clock())
	if err != nil {
		return err
	}
	d.journal, d.last, d.position = j, j.n, s.Position
	d.h = &journal.History{Base: s, Synced: j.n, Boot: d.opts.FS.Boot(d.path)}
	position := s.Position // a copy: what s says changes with each sync
	d.synced.Store(&position)
	return nil
}

// Recover brings everything back to the last successful commit, through new descriptors, after an error. What is committed and
// was not known to be on the disk is written again, and synced. The caller then replaces what it knows of the runs by Runs.
// An error means that the directory is out of reach still: call Recover again later.
func (d *Dir) Recover() error {
	if d.failed == ErrClosed {
		return ErrClosed
	}
	d.Discard()
	if d.failed == nil {
		return d.fail(d.syncAll()) // so that Runs is up to date
	}
	if err := d.recover(); err != nil {
		return fmt.Errorf("recover log directory: %w", err)
	}
	return nil
}

func (d *Dir) recover() error {
	d.closeHandles()
	if err := d.owned(); err != nil {
		return err
	}
	if d.root == nil || d.held() != nil {
		if err := d.takeOver(); err != nil {
			return err
		}
	}
	r, err := d.inspect(d.h)
	if err != nil {
		return err
	}
	if err := r.apply(true); err != nil {
		return err
	}
	if err := d.resume(); err != nil {
		return err
	}
	for _, f := range d.files {
		f.restore()
	}
	d.failed = nil
	return nil
}

// closeHandles closes all files, without asking what became of what was written.
func (d *Dir) closeHandles() {
	if d.syncing != nil {
		<-d.syncing.done
		d.syncing = nil
	}
	for _, f := range d.files {
		if f.h != nil {
			_ = f.h.Close()
			f.h = nil
		}
	}
	d.takeDirty()
	d.open, d.unsynced, d.since = 0, 0, time.Time{}
}

// takeOver opens and locks the directory that path leads to now. What is known of the runs stays, whatever is in it.
func (d *Dir) takeOver() error {
	if info, err := d.opts.FS.Stat(d.path); err == nil && info.Mode&fs.ModeSymlink != 0 && !d.link {
		return fmt.Errorf("%w: %s was replaced by a symbolic link, which is not followed before a restart", ErrLost, d.path)
	}
	if d.root != nil {
		d.opts.Report(Event{Kind: DirectoryLost, Path: d.path, Detail: "the directory now at its path is used instead"})
	}
	d.release()
	if err := d.acquire(); err != nil {
		d.release()
		return err
	}
	if d.outputs != nil {
		_ = d.NoteOutputs(d.outputs) // without it readers go by the files' names
	}
	if _, err := d.root.Lstat(journalName); err != nil {
		return nil
	}
	_, err := d.putAside(journalName)
	return err
}

// Origin says why there may be runs that have begun and are not in the table.
type Origin int

// The origins. Where several apply, the last one counts.
const (
	OriginWhole   Origin = iota // there are none
	OriginNew                   // there was no log before this start
	OriginRebuilt               // the table was once rebuilt from the log files
	OriginShared                // other logs get a part of the records
)

// Origin is that of the table of runs.
func (d *Dir) Origin() Origin {
	switch {
	case d.h.Base.Shared:
		return OriginShared
	case d.h.Base.Rebuilt:
		return OriginRebuilt
	case d.fresh:
		return OriginNew
	}
	return OriginWhole
}

// History is as of the same commit as Runs.
func (d *Dir) History() verdict.History { return d.h.Base.History }

// Runs is the table of the last sync, after Open and Recover that of the last commit, by run id. It is to be read only, and until the
// next Commit.
func (d *Dir) Runs() map[string]Run { return d.h.Base.Runs }

// Packed are the runs that are known besides, as of the same commit.
func (d *Dir) Packed() journal.Packed { return d.h.Base.Packed }

// Position is the position of the last commit.
func (d *Dir) Position() Position { return d.position }

// Synced is the position up to which everything is on the disk as far as the policy asks for it: no crash and no power cut takes
// Position back behind it. So it is how far a stream may be purged, if it is still the same stream. Any goroutine may call it.
func (d *Dir) Synced() Position { return *d.synced.Load() }

// fail notes that nothing is committed until Recover.
func (d *Dir) fail(err error) error {
	if err != nil && d.failed == nil {
		d.failed = err
	}
	return err
}

// Path is the directory's absolute path.
func (d *Dir) Path() string { return d.path }

// join is the full path of a name, for people.
func (d *Dir) join(name string) string { return filepath.Join(d.path, filepath.FromSlash(name)) }

// Close discards what is not committed, forces to the disk what the policy has not yet, and releases the lock. A second call does
// nothing.
func (d *Dir) Close() error {
	if d.failed == ErrClosed {
		return nil
	}
	d.Discard()
	var err error
	if d.failed == nil {
		err = errors.Join(d.syncAll(), d.recordSynced(d.opts.Clock()))
	}
	d.failed = ErrClosed
	d.keeper.close()
	d.closeHandles()
	d.release()
	if err != nil {
		return fmt.Errorf("close log directory: %w", err)
	}
	return nil
}
