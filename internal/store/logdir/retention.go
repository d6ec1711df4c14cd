package logdir

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math"
	"path"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// The writer decides what retention deletes, and journals the decision before the housekeeper deletes anything. That is how
// verify distinguishes retention from loss.

// A LogTemplate is the set of logs of a handler whose path has placeholders.
type LogTemplate struct {
	Path    string
	Options FileOptions
	// MayOwn reports whether no other handler has opened a file that matches Path.
	MayOwn func(name string) bool
	// OnExpired is called from Maintain or Recover when a File is closed permanently because nothing was written to it for MaxAge.
	OnExpired func(name string)

	foundLogs []string // the logs whose names matched at the start; the journal may lack some, as after a rebuild
}

// AddTemplate extends retention to all logs of a family, including those that are no longer opened. With MaxAge, a log's last
// file is deleted too.
func (d *Dir) AddTemplate(f LogTemplate) {
	if f.Options.HasRetention() {
		f.foundLogs = layout.FileHandler{Path: f.Path}.FindLogNames(d.path)
	}
	d.templates = append(d.templates, f)
	d.limitSweepInterval(f.Options.MaxAge)
}

// limitSweepInterval shortens the sweep interval to at most age, a file's MaxAge.
func (d *Dir) limitSweepInterval(age time.Duration) {
	if age > 0 {
		d.sweepInterval = min(d.sweepInterval, age)
	}
}

// planHousekeeping returns the housekeeping plan for a log whose active file is st, and records in e the generations that the plan
// deletes.
func (d *Dir) planHousekeeping(e *journal.Entry, st journal.FileRange, o FileOptions, l listCache) *housekeepingPlan {
	p := &housekeepingPlan{root: d.root, path: st.Path, compression: o.Compression, activeGen: cmp.Or(st.Gen, math.MaxUint64)}
	if o.HasRetention() {
		p.deleteUpTo, p.err = d.expiredUpTo(st, o, l)
	}
	if p.deleteUpTo > d.history.Base.RetiredUpTo[st.Path] {
		e.Retired = append(e.Retired, journal.Retirement{Path: st.Path, Gen: p.deleteUpTo})
	}
	return p
}

// expiredUpTo returns the generation up to which retention deletes a log's rotated files.
func (d *Dir) expiredUpTo(st journal.FileRange, o FileOptions, l listCache) (upTo uint64, err error) {
	files, err := l.rotatedFiles(st.Path)
	if err != nil {
		return 0, err
	}
	next := max(st.Gen, d.history.Base.NextGen(st.Path))
	files = slices.DeleteFunc(files, func(f layout.File) bool {
		tooNew := f.Number >= next && (st.Gen > 0 || f.Scheme != layout.SchemeNative)
		return !f.MayBeNative() || tooNew
	})
	kept, total, now := 0, st.To, d.opts.Clock()
	for _, forms := range slices.Backward(groupByNumber(files)) {
		f := forms[0]
		info, err := d.statGeneration(forms, o.Compression)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return 0, fmt.Errorf("stat rotated file: %w", err)
		}
		kept, total = kept+1, total+info.Size
		tooMany := o.KeepFiles > 0 && kept > o.KeepFiles
		tooLarge := o.MaxTotalSize > 0 && total > o.MaxTotalSize
		switch {
		case tooMany || tooLarge:
			return max(upTo, f.Number), nil
		case o.MaxAge > 0 && now.Sub(info.ModTime) > o.MaxAge:
			upTo = max(upTo, f.Number)
		case info.ModTime.After(now): // its age is unknown, so it expires with the next generation
		default:
			upTo = 0 // an unexpired file protects all later generations, even if a clock change makes them look older
		}
	}
	return upTo, nil
}

// applyRetention applies retention to some logs, and schedules the compression of their remaining rotated files.
func (d *Dir) applyRetention(logs map[string]FileOptions) error {
	e, l := &journal.Entry{}, d.newListCache()
	var plans []*housekeepingPlan
	for _, name := range slices.Sorted(maps.Keys(logs)) {
		st := d.history.Base.Files[name]
		st.Path = name
		// Skip unused logs that need no work. There may be more than the queue holds.
		if p := d.planHousekeeping(e, st, logs[name], l); d.files[name] != nil || p.hasWork(l) {
			plans = append(plans, p)
		}
	}
	err := d.recordRetention(e)
	if err != nil {
		d.history.Base.Apply(e) // delete anyway, since the disk may be full until then; recovery journals it
	}
	d.housekeeper.enqueue(plans...)
	return err
}

// recordRetention journals a decision of retention. While recovery has no room for a journal, the decision waits in memory for
// the next one. If the process ends before that, the deleted files are reported as missing.
func (d *Dir) recordRetention(e *journal.Entry) error {
	if d.err == nil {
		return d.recordChange(e)
	}
	e.Time = d.opts.Clock().UTC().Truncate(time.Second)
	d.history.Base.Apply(e)
	return nil
}

// applyStartRetention applies retention, in one pass, to the templates' logs that were opened before the first sweep.
// It precedes a commit, which may need the room.
func (d *Dir) applyStartRetention() error {
	if len(d.unswept) == 0 {
		return nil
	}
	defer clear(d.unswept)
	return d.applyRetention(d.unswept)
}

func (p *housekeepingPlan) hasWork(l listCache) bool {
	files, _ := l.rotatedFiles(p.path)
	plain := func(f layout.File) bool { return f.MayBeNative() && f.Compression == layout.NoCompression }
	if p.err != nil || p.deleteUpTo > 0 {
		return true
	}
	return p.compression != layout.NoCompression && slices.ContainsFunc(files, plain)
}

// sweepRetention applies retention to all logs.
func (d *Dir) sweepRetention() error {
	logs, l := map[string]FileOptions{}, d.newListCache()
	for name, f := range d.files {
		logs[name] = f.opts
	}
	e := &journal.Entry{}
	members, spared := d.templatesByLog(l)
	d.reportSpared(spared, members, l)
	for _, name := range spared {
		if _, owned := members[name]; !owned {
			d.disown(e, name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(members)) {
		closed, err := d.rotateIfIdle(e, name, members[name], l)
		if err != nil {
			return err
		}
		if files, _ := l.rotatedFiles(name); closed || len(files) > 0 {
			logs[name] = members[name].Options
		}
	}
	if err := d.recordRetention(e); err != nil {
		return err
	}
	maps.DeleteFunc(logs, func(_ string, o FileOptions) bool { return !o.HasRetention() && o.Compression == layout.NoCompression })
	return d.applyRetention(logs)
}

// templatesByLog maps logs to the templates whose retention applies to them. It also returns the logs that have expired files, but
// stay because their owner is in doubt.
func (d *Dir) templatesByLog(l listCache) (members map[string]LogTemplate, spared []string) {
	if len(d.templates) == 0 {
		return nil, nil
	}
	members = map[string]LogTemplate{}
	names := d.history.Base.Paths()
	for _, f := range d.templates {
		names = append(names, f.foundLogs...)
	}
	slices.Sort(names)
	ownership := d.newOwnership(l)
	for _, name := range slices.Compact(names) {
		candidates := ownership.candidates(name)
		if len(candidates) > 0 && d.isGone(name, l) {
			members[name] = LogTemplate{} // only the catalog is left to clean
			continue
		}
		if !slices.ContainsFunc(candidates, func(t LogTemplate) bool { return d.mayNeedHousekeeping(name, t.Options, l) }) {
			continue // spares reading its first line
		}
		owners := ownership.ownersOf(name)
		if len(owners) > 0 {
			members[name] = mostLenient(owners)
			candidates = owners
		}
		expires := func(t LogTemplate) bool { return d.hasExpiredFiles(name, t.Options, l) }
		if len(owners) != 1 && slices.ContainsFunc(candidates, expires) && !expires(members[name]) {
			spared = append(spared, name)
		}
	}
	return members, spared
}

// isGone reports whether a log has no file left.
func (d *Dir) isGone(name string, l listCache) bool {
	if rotated, err := l.rotatedNames(name); err != nil || len(rotated) > 0 {
		return false
	}
	_, err := d.root.Lstat(name)
	return errors.Is(err, fs.ErrNotExist)
}

// mayNeedHousekeeping reports whether a log has a file that the options could delete or compress.
func (d *Dir) mayNeedHousekeeping(name string, o FileOptions, l listCache) bool {
	if !o.HasRetention() && o.Compression == layout.NoCompression {
		return false
	}
	rotated, _ := l.rotatedNames(name)
	return len(rotated) > 0 || d.isIdle(name, o.MaxAge)
}

// hasExpiredFiles reports whether the options would delete a file of a log.
func (d *Dir) hasExpiredFiles(name string, o FileOptions, l listCache) bool {
	st := d.history.Base.Files[name]
	st.Path = name
	upTo, _ := d.expiredUpTo(st, o, l)
	return upTo > 0 || d.isIdle(name, o.MaxAge)
}

// isIdle reports whether a log's active file was last written longer ago than maxAge, if that is set.
func (d *Dir) isIdle(name string, maxAge time.Duration) bool {
	if maxAge == 0 {
		return false
	}
	info, err := d.root.Lstat(name)
	return err == nil && info.Mode.IsRegular() && d.opts.Clock().Sub(info.ModTime) > maxAge
}

// rotateIfIdle rotates a file that has not been written for MaxAge, without creating a successor, so that retention deletes it
// like any rotated file. Once all files of the log are gone, it is removed from the catalog.
func (d *Dir) rotateIfIdle(e *journal.Entry, name string, family LogTemplate, l listCache) (closed bool, err error) {
	if _, err := d.root.Lstat(name); errors.Is(err, fs.ErrNotExist) {
		d.removeFromCatalog(e, name, l)
	}
	if !d.isIdle(name, family.Options.MaxAge) || d.renameBlocked(name) {
		return false, nil
	}
	if err := d.syncAll(); err != nil {
		return false, err
	}
	if f := d.files[name]; f != nil {
		f.close()
		d.bufferBytes -= cap(f.pendingLines)
		delete(d.files, name)
		family.OnExpired(name)
	}
	number, err := l.nextFreeGen(name, d.history.Base.NextGen(name), 1)
	if err == nil {
		rotated := journal.FileRange{Path: name, Gen: number, StartedAt: d.history.Base.Files[name].StartedAt}
		err = d.renameToRotated(name, rotated, family.Options)
	}
	if err != nil {
		d.housekeeper.enqueue(&housekeepingPlan{path: name, err: err})
		return false, nil
	}
	if st, known := d.history.Base.Files[name]; known {
		e.ClosedGenerations = append(e.ClosedGenerations, st.CatalogEntry())
	}
	return true, d.root.Sync(path.Dir(name))
}

// removeFromCatalog removes a log from the catalog once retention has deleted all its files. It also removes parent
// directories that are left empty.
func (d *Dir) removeFromCatalog(e *journal.Entry, name string, l listCache) {
	if len(d.housekeeper.queue) > 0 {
		return // the log's generations would restart at 1, and a queued plan could delete the new ones
	}
	s := d.history.Base
	if files, err := l.rotatedFiles(name); err != nil || len(files) > 0 {
		return
	}
	allRetired := s.RetiredUpTo[name] > 0 && len(s.CatalogEntries(name)) == 0
	if !allRetired || d.files[name] != nil {
		return
	}
	e.Retired = append(e.Retired, journal.Retirement{Path: name})
	for dir := path.Dir(name); dir != "."; dir = path.Dir(dir) {
		if names, err := d.root.List(dir); err != nil || len(names) > 0 || d.root.Remove(dir) != nil {
			return
		}
	}
}

// reclaimSpace applies retention during Open, when a full disk prevents writing the new journal. It reports whether it deleted
// anything. The deletions are recorded only in the new journal, so after a kill in between the files are reported as
// missing.
func (d *Dir) reclaimSpace() (deleted bool) {
	logs := map[string]FileOptions{}
	for path, o := range d.opts.Retention {
		if layout.PlaceholderPattern.MatchString(path) {
			d.templates = append(d.templates, LogTemplate{Path: path, Options: o, MayOwn: func(string) bool { return true }})
		}
	}
	members, _ := d.templatesByLog(d.newListCache())
	for name, family := range members {
		logs[name] = family.Options
	}
	d.templates = nil // the handlers register them again with AddTemplate
	for path, o := range d.opts.Retention {
		if !layout.PlaceholderPattern.MatchString(path) {
			logs[path] = o
		}
	}
	l := d.newListCache()
	for _, name := range slices.Sorted(maps.Keys(logs)) {
		e, st := &journal.Entry{}, d.history.Base.Files[name]
		st.Path = name
		p := d.planHousekeeping(e, st, logs[name], l)
		p.listing = l
		old, err := p.cleanAndList(nil)
		if p.err != nil || p.deleteUpTo == 0 || err != nil {
			continue
		}
		d.history.Base.Apply(e)
		left, _ := p.prune(old) // the first sweep deletes whatever is left
		deleted = deleted || len(left) < len(old)
	}
	return deleted
}
