package logdir

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/store/journal"
)

// What a commit states is stored in the journal as it is.
type (
	Run      = journal.Run
	RunState = journal.RunState
	Position = journal.Position
)

// Commit is what a commit states besides the appended bytes. All values are absolute. Nothing of it is kept.
type Commit struct {
	Runs     []RunState
	Position *Position        // nil: as before
	History  *verdict.History // likewise
	Settled  []string         // runs that leave RolledBack; only together with History
}

// Commit writes what was appended since the last Commit, all of it or nothing. When it returns nil that survives the process; with
// FSYNC=always it is on the disk. Files that are due are rotated before.
//
// After an error nothing of the commit counts, and Recover must follow.
func (d *Dir) Commit(c Commit) error {
	defer d.Discard()
	if d.failed != nil {
		return d.failed
	}
	err := d.fail(d.commit(c))
	if errors.Is(err, errMoved) && d.recover() == nil {
		err = d.fail(d.commit(c))
	}
	return err
}

// errMoved: somebody else renamed or deleted a file while we wrote to it.
var errMoved = errors.New("a log file was renamed while it was written")

func (d *Dir) commit(c Commit) error {
	if err := cmp.Or(d.poll(), d.owned()); err != nil {
		return err
	}
	if len(c.Runs)+len(d.touched) == 0 && c.Position == nil && c.History == nil {
		return nil
	}
	now := d.opts.Clock()
	if err := d.prepare(now); err != nil {
		return err
	}
	if now.Sub(d.journal.safe) > maxJournalLag {
		if err := errors.Join(d.appendTime(now), d.journal.sync()); err != nil {
			return err
		}
	}
	e := &journal.Entry{Time: now.UTC().Truncate(time.Second), Runs: slices.Clone(c.Runs), Files: make([]journal.File, len(d.touched))}
	for i, f := range d.touched {
		fits := len(f.lines)
		if f.opts.Rotate > 0 {
			fits = fitting(f.lines, f.opts.Rotate-f.st.To)
		}
		if fits < len(f.lines) && !f.mayRotate() {
			fits = len(f.lines)
		}
		e.Files[i] = appended(f.st, f.lines[:fits])
		if fits < len(f.lines) {
			staged, err := f.stage(f.lines[fits:], now)
			if err != nil {
				return err
			}
			e.Staged = append(e.Staged, staged...)
		}
	}
	if c.Position != nil {
		position := *c.Position
		d.position, e.Position = position, &position
	}
	if c.History != nil {
		e.History = new(*c.History)
	}
	if len(c.Settled) > 0 {
		e.RolledBack = map[string]uint64{}
	}
	for _, id := range c.Settled {
		e.RolledBack[id] = 0
	}
	d.h.Later = append(d.h.Later, e)
	if err := d.journal.append(e, d.h.Synced); err != nil {
		return err
	}
	var size int64
	for i, f := range d.touched {
		if err := f.write(e.Files[i]); err != nil {
			return err
		}
		size += int64(len(f.lines))
	}
	if err := d.committed(size, len(e.Staged) > 0); err != nil {
		return err // so it is taken back: the caller commits it again
	}
	d.last = min(e.N, d.journal.n) // the journal may be a new one by now
	for i, f := range d.touched {
		f.committed(append(e.Files[i:i+1:i+1], e.Staged...))
	}
	if len(e.Staged) > 0 {
		_ = d.fail(d.finishStaged()) // the commit counts; the next call gets the error, and recovery finishes this
	}
	return nil
}

// pause is how old the journal's last synced entry may be when more is written. By that recovery tells a journal that is older than the files from
// one whose last lines a power cut took.
const maxJournalLag = 30 * time.Second

// appendTime adds an entry that says nothing but the time, and how far the disk is.
func (d *Dir) appendTime(now time.Time) error {
	return d.journal.append(&journal.Entry{Time: now.UTC().Truncate(time.Second)}, d.h.Synced)
}

// committed follows the policy once everything is written.
func (d *Dir) committed(size int64, staged bool) error {
	if d.since.IsZero() {
		d.since = time.Now()
	}
	d.unsynced += size
	full := d.journal.size >= 2*d.journal.first+d.opts.journal && !d.pinned(journalName)
	if full || staged || d.opts.Sync == Always {
		if err := d.syncAll(); err != nil {
			return err
		}
	} else if d.unsynced >= syncBytes && d.syncing == nil {
		d.startSync()
	}
	if full {
		return d.renewJournal()
	}
	return nil
}

// prepare brings the files into place that are to be written.
func (d *Dir) prepare(now time.Time) error {
	var rotate, begin []*File
	for _, f := range d.touched {
		if err := f.checkPath(); err != nil {
			return err
		}
		switch {
		case !f.known:
			begin = append(begin, f)
		case f.due(now) && f.mayRotate():
			rotate = append(rotate, f)
		}
	}
	if err := d.change(rotate, begin); err != nil {
		return err
	}
	if d.suspect {
		if err := d.noteAudit(); err != nil {
			return err
		}
	}
	// A file that was taken as it is may be full already.
	return d.change(slices.DeleteFunc(begin, func(f *File) bool { return !f.due(now) || !f.mayRotate() }), nil)
}

// Discard forgets what was appended since the last Commit.
func (d *Dir) Discard() {
	for _, f := range d.touched {
		f.lines = f.lines[:0]
		d.kept += cap(f.lines)
	}
	clear(d.touched)
	d.touched = d.touched[:0]
	if d.kept > keptBuffers {
		for _, f := range d.files {
			f.lines = nil
		}
		d.kept = 0
	}
}

// keptBuffers is how much memory the files' buffers may keep from one commit to the next. A file that gets much would grow a new one
// for each commit otherwise, which is a third of the work.
const keptBuffers = 32 << 20
