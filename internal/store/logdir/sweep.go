package logdir

import (
	"errors"
	"io/fs"
	"maps"
	"path"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// A LogTemplate is the set of logs of a handler whose path has placeholders.
type LogTemplate struct {
	// Path is the handler's path, such as {worker}.log.
	Path string
	// Options apply to each of the logs.
	Options FileOptions
	// MayOwn reports whether no other handler has opened a file that matches Path.
	MayOwn func(name string) bool
	// OnExpired is called, between two commits, when a File is closed permanently: it was idle for MaxAge, or Keep needs its room.
	OnExpired func(name string)

	foundLogs []string // the logs whose names matched at the start; the journal may lack some, as after a rebuild
}

// AddTemplate extends retention to all logs of a template, including those that are no longer opened. With MaxAge, a log's last
// file is deleted too.
func (d *Dir) AddTemplate(t LogTemplate) {
	if t.Options.HasRetention() {
		t.foundLogs = layout.FileHandler{Path: t.Path}.FindLogNames(d.path)
	}
	d.templates = append(d.templates, t)
	d.limitSweepInterval(t.Options.MaxAge)
}

// limitSweepInterval shortens the sweep interval to at most age, a file's MaxAge.
func (d *Dir) limitSweepInterval(age time.Duration) {
	if age > 0 {
		d.sweepInterval = min(d.sweepInterval, age)
	}
}

// sweepRetention applies retention to all logs: those that are open, and those of the templates.
//
//	a template's log is  the sweep
//	owned                rotates its active file if that is idle or due for Keep, and applies the template's limits
//	shared               does the same with the widest limits; it warns once if only narrower ones would delete
//	foreign              deletes nothing; if files have expired, it warns once and removes the log from the catalog
//	gone                 removes it from the catalog, if it was retention that deleted its files
func (d *Dir) sweepRetention() error {
	d.limits.recount, d.limits.behind = false, false
	select {
	case <-d.housekeeper.progress: // this pass sees the result
	default:
	}
	optionsByLog := map[string]FileOptions{}
	for name, f := range d.files {
		optionsByLog[name] = f.opts
	}
	listing := d.newListCache()
	logs := d.classifyLogs(d.templates, listing)
	d.reportSkipped(logs, listing)

	entry := &journal.Entry{}
	for _, log := range logs {
		if log.status == logForeign && log.keepsExpiredFiles {
			d.disown(entry, log.name)
		}
	}
	due := d.dueForKeep(logs)
	for _, log := range logs {
		if log.status != logForeign {
			d.forgetIfDeleted(entry, log.name, listing)
		}
		if !log.hasTemplate() {
			continue
		}
		template := mostLenient(log.templates)
		rotated := false
		if due[log.name] || d.isIdle(log.name, template.Options.MaxAge) {
			var err error
			rotated, err = d.rotateAndClose(entry, log.name, template, listing)
			if err != nil {
				return err
			}
		}
		older, _ := listing.rotatedFiles(log.name) // as listed before that rotation
		if rotated || len(older) > 0 || template.Options.inBudget {
			optionsByLog[log.name] = template.Options
		}
	}
	if err := d.recordRetention(entry); err != nil {
		return err
	}
	maps.DeleteFunc(optionsByLog, func(_ string, opts FileOptions) bool { return !opts.needsHousekeeping() })
	d.reportUnmanaged(optionsByLog, listing)
	return d.applyRetention(optionsByLog, d.wholePass(optionsByLog))
}

// A classifiedLog is a log whose name matches a template.
type classifiedLog struct {
	name string
	logOwner
	keepsExpiredFiles bool // a template would delete some of its files, but none is deleted because the owner is in doubt
}

// classifyLogs returns the logs that match the templates and may need work, sorted by name. It changes nothing.
func (d *Dir) classifyLogs(templates []LogTemplate, listing listCache) []classifiedLog {
	if len(templates) == 0 {
		return nil
	}
	names := d.history.Base.Paths()
	for _, t := range templates {
		names = append(names, t.foundLogs...)
	}
	slices.Sort(names)
	ownership := d.newOwnership(templates, listing)
	var logs []classifiedLog
	for _, name := range slices.Compact(names) {
		candidates := ownership.candidates(name)
		if len(candidates) > 0 && d.isGone(name, listing) {
			logs = append(logs, classifiedLog{name: name, status: logGone})
			continue
		}
		mayHaveWork := func(t LogTemplate) bool { return d.mayNeedHousekeeping(name, t.Options, listing) }
		if !slices.ContainsFunc(candidates, mayHaveWork) {
			continue // saves reading its first line
		}
		log := classifiedLog{name: name, logOwner: ownership.ownerOf(name, candidates)}
		wouldDelete := func(t LogTemplate) bool { return d.hasExpiredFiles(name, t.Options, listing) }
		switch log.status {
		case logForeign:
			log.keepsExpiredFiles = slices.ContainsFunc(candidates, wouldDelete)
		case logShared:
			log.keepsExpiredFiles = slices.ContainsFunc(log.templates, wouldDelete) && !wouldDelete(mostLenient(log.templates))
		}
		logs = append(logs, log)
	}
	return logs
}

// isGone reports whether a log has no file left.
func (d *Dir) isGone(name string, listing listCache) bool {
	if rotated, err := listing.rotatedNames(name); err != nil || len(rotated) > 0 {
		return false
	}
	_, err := d.root.Lstat(name)
	return errors.Is(err, fs.ErrNotExist)
}

// mayNeedHousekeeping reports whether a log has a file that the options could delete or compress.
func (d *Dir) mayNeedHousekeeping(name string, opts FileOptions, listing listCache) bool {
	if !opts.needsHousekeeping() {
		return false
	}
	rotated, _ := listing.rotatedNames(name)
	return opts.inBudget || len(rotated) > 0 || d.isIdle(name, opts.MaxAge)
}

// hasExpiredFiles reports whether the options would delete a file of a log.
func (d *Dir) hasExpiredFiles(name string, opts FileOptions, listing listCache) bool {
	e, _, _ := d.ownExpiry(d.activeFile(name), opts, listing)
	return e.upTo() > 0 || d.isIdle(name, opts.MaxAge)
}

// isIdle reports whether a log's active file was last written longer ago than maxAge, if that is set.
func (d *Dir) isIdle(name string, maxAge time.Duration) bool {
	if maxAge == 0 {
		return false
	}
	info, err := d.root.Lstat(name)
	return err == nil && info.Mode.IsRegular() && d.opts.Clock().Sub(info.ModTime) > maxAge
}

// rotateAndClose rotates a template's file without creating a successor, so that retention can delete all of its log.
func (d *Dir) rotateAndClose(entry *journal.Entry, name string, template LogTemplate, listing listCache) (rotated bool, err error) {
	if d.renameBlocked(name) {
		return false, nil
	}
	if err := d.syncAll(); err != nil {
		return false, err
	}
	if f := d.files[name]; f != nil {
		f.close()
		d.bufferBytes -= cap(f.pendingLines)
		delete(d.files, name)
		template.OnExpired(name)
	}
	if err := d.renameToNextGen(name, template.Options, listing); err != nil {
		d.housekeeper.enqueue(&housekeepingPlan{path: name, err: err}) // the housekeeper reports it
		return false, nil
	}
	if active, known := d.history.Base.Files[name]; known {
		entry.ClosedGenerations = append(entry.ClosedGenerations, active.CatalogEntry())
	}
	return true, d.root.Sync(path.Dir(name))
}

// renameToNextGen gives a log's active file the next rotated name that is free.
func (d *Dir) renameToNextGen(name string, opts FileOptions, listing listCache) error {
	gen, err := listing.nextFreeGen(name, d.history.Base.NextGen(name), 1)
	if err != nil {
		return err
	}
	rotated := journal.FileRange{Path: name, Gen: gen, StartedAt: d.history.Base.Files[name].StartedAt}
	return d.renameToRotated(name, rotated, opts)
}

// forgetIfDeleted removes a log from the catalog once retention has deleted all its files. It also removes parent
// directories that are left empty.
func (d *Dir) forgetIfDeleted(entry *journal.Entry, name string, listing listCache) {
	if _, err := d.root.Lstat(name); !errors.Is(err, fs.ErrNotExist) {
		return
	}
	if len(d.housekeeper.queue) > 0 {
		return // the log's generations would restart at 1, and a queued plan could delete the new ones
	}
	s := d.history.Base
	if files, err := listing.rotatedFiles(name); err != nil || len(files) > 0 {
		return
	}
	allRetired := s.RetiredUpTo[name] > 0 && len(s.CatalogEntries(name)) == 0
	if !allRetired || d.files[name] != nil {
		return
	}
	entry.Retired = append(entry.Retired, journal.Retirement{Path: name})
	for dir := path.Dir(name); dir != "."; dir = path.Dir(dir) {
		if names, err := d.root.List(dir); err != nil || len(names) > 0 || d.root.Remove(dir) != nil {
			return
		}
	}
}
