package verify

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/logbraid/logbraid/internal/base/english"
	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// checkFiles compares the files that were read with the journal's catalog. It returns how many records they lack, and how
// many of those are not accepted. It needs no sequence numbers, so it also covers filtered files, and runs that were
// entirely in a deleted file.
//
// A text log has no sequence numbers, so only its number of lines is checked. That check is skipped beside a JSON log
// without a filter or retention.
func (d *directory) checkFiles(v *verifier) (removed missingCount) {
	current := d.state
	if d.collectorRunning {
		if h, err := layout.ReadJournal(d.path); err == nil {
			current = h.ApplyAll() // retention may have deleted more files meanwhile
		}
	}
	var standalone []layout.FileStats // files that were moved to an archive, and named in addition to the directory
	for i, f := range v.report.Files {
		if v.sources[i].standalone {
			standalone = append(standalone, f.stats(layout.File{Path: f.Name}))
		}
	}
	byHandler := map[string]missingCount{} // two handlers may have the same records
	for _, l := range d.logs {
		c := catalogCheck{directory: d, log: l, current: current, retiredUpTo: current.RetiredUpTo[l.Name], partial: v.Partial}
		c.checkUncatalogued()
		if lines := c.checkCatalogued(standalone); l.Handler.JSON {
			sum := byHandler[l.Handler.Path].plus(lines)
			byHandler[l.Handler.Path], removed = sum, missingCount{max(removed.all, sum.all), max(removed.unaccepted, sum.unaccepted)}
		}
		templated := layout.PlaceholderPattern.MatchString(l.Handler.Path)
		forgotten := templated && current.AnyPathExpired
		c.expired = c.expired || c.retiredUpTo > 0 || forgotten
		if c.expired && !templated {
			d.notes = append(d.notes, "retention has deleted the oldest files of "+l.Path)
		}
		if c.expired && l.Handler.JSON && l.Handler.DescribeOmissions() == "" {
			d.coverage = max(d.coverage, coverSuffix)
		}
		d.lacksLineCounts = d.lacksLineCounts || c.lacksLineCounts
	}
	if current.AnyPathExpired && len(d.logs) == 0 {
		d.coverage = coverOrderOnly
	}
	return removed
}

// A missingCount is a number of missing records, and the part of it that is not accepted.
type missingCount struct{ all, unaccepted uint64 }

func (c missingCount) plus(more missingCount) missingCount {
	return missingCount{c.all + more.all, c.unaccepted + more.unaccepted}
}

func (f FileReport) stats(as layout.File) layout.FileStats {
	return layout.FileStats{File: as, HeadHash: f.headHash, Bytes: f.Bytes, Lines: int64(f.catalogLines)}
}

// A catalogCheck compares one log with the catalog.
type catalogCheck struct {
	*directory
	*log
	current     *journal.State // read after the files
	retiredUpTo uint64
	partial     bool // the oldest files may be gone

	expired         bool // retention has deleted some files
	lacksLineCounts bool // the catalog has no line count for some files
}

func (c *catalogCheck) addMissingFiles(files uint64, key, example string) {
	c.damaged = c.damaged || files > 0
	c.addFinding(filepath.Base(key), verdict.Finding{Cause: verdict.FilesMissing, Count: files, Detail: example})
}

// addMissingGenerations adds a finding for count generations from first on. Its key does not depend on the neighbour, so
// that it stays accepted.
func (c *catalogCheck) addMissingGenerations(first, count uint64, neighbour layout.RotatedInfo) {
	c.addMissingFiles(count, layout.RotatedName(c.Path, first), layout.DescribeMissing(c.Path, first, neighbour))
}

// checkCatalogued checks the generations in the catalog, and returns how many lines they lack.
func (c *catalogCheck) checkCatalogued(standalone []layout.FileStats) (lines missingCount) {
	all := slices.DeleteFunc(c.state.CatalogEntries(c.Name), func(g journal.CatalogEntry) bool { return g.Gen <= c.retiredUpTo })
	files := slices.Clone(standalone)
	for i, f := range c.files {
		stats := c.log.results[i].stats(f)
		if !IsNewGeneration(stats, c.Name, c.state, func() *journal.State { return c.current }) {
			files = append(files, stats)
		}
	}
	expected, _ := layout.MatchFiles(all, c.state.Files[c.Name], files)
	c.expired = c.expired || len(expected) < len(all)
	// Where logrotate and the writer have both rotated, each deletes its own oldest files, which leaves holes.
	someExpired := len(expected) < len(all) || c.retiredUpTo > 0
	if someExpired && c.hasMixedRotation(all) && c.Handler.JSON {
		c.coverage = coverOrderOnly
	}
	if c.partial {
		hasData := func(m layout.CatalogMatch) bool { return m.File != nil && m.File.Bytes > 0 }
		expected = expected[max(0, slices.IndexFunc(expected, hasData)):]
	}
	for _, m := range expected {
		if m.HeadHash == 0 {
			m.AdoptedSize = m.Size // the journal predates the catalog, so no line was counted
		}
		c.lacksLineCounts = c.lacksLineCounts || m.AdoptedSize > 0
		name, gone := fmt.Sprintf("generation %d of %s", m.Gen, c.Path), missingLines(m)
		if m.File != nil {
			name = m.File.Path
		}
		if !m.LacksRecords() && !m.ReportedMissing {
			continue
		}
		unaccepted := c.acceptance.observe(verdict.FilesMissing, m.Key(), damageOf(m))
		c.damaged = c.damaged || m.LacksRecords()
		if m.LacksRecords() && unaccepted > 0 {
			c.findings = append(c.findings, verdict.Finding{Cause: verdict.FilesMissing, Count: 1, Detail: name})
		}
		lines = lines.plus(missingCount{gone, min(gone, unaccepted)})
	}
	return lines
}

// IsNewGeneration reports whether the collector began a log's active file after state was read. Such a file has the path of the
// generation that state calls active, but must not make up for that generation's lines. current returns a state that was read
// after the file, and is rarely called.
func IsNewGeneration(f layout.FileStats, name string, state *journal.State, current func() *journal.State) bool {
	active, hasActive := state.Files[name]
	if f.ActiveHandle == nil || !hasActive || f.HeadHash == active.HeadHash {
		return false
	}
	return slices.ContainsFunc(current().CatalogEntries(name), func(g journal.CatalogEntry) bool {
		return g.HeadHash == f.HeadHash && g.Gen > active.Gen
	})
}

// missingLines returns how many of a generation's lines its file is known to lack.
func missingLines(m layout.CatalogMatch) uint64 {
	switch {
	case m.File == nil:
		return m.LineCount
	case m.File.Lines == layout.Unmeasured:
		return 0
	}
	return verdict.SubSat(m.LineCount, uint64(m.File.Lines))
}

// damageOf returns the count under which a generation's damage is accepted, so that further damage is a new finding. It counts the
// file itself as well as its lines, because the lines may be uncounted.
func damageOf(m layout.CatalogMatch) uint64 { return 1 + missingLines(m) }

// hasMixedRotation reports whether the log has logrotate's files next to ours, or ones older than what retention has deleted.
func (c *catalogCheck) hasMixedRotation(all []journal.CatalogEntry) bool {
	i := slices.IndexFunc(c.files, func(f layout.File) bool { return f.Scheme > layout.SchemeNative })
	return i >= 0 && (slices.ContainsFunc(c.files, func(f layout.File) bool { return f.Scheme == layout.SchemeNative }) ||
		!slices.ContainsFunc(all, func(g journal.CatalogEntry) bool { return g.HeadHash == c.log.results[i].headHash }))
}

// checkUncatalogued checks, by their numbers, the files that were rotated before the catalog began.
func (c *catalogCheck) checkUncatalogued() {
	next := c.state.NextGen(c.Name) // the first generation in the journal
	all := c.state.CatalogEntries(c.Name)
	if len(all) > 0 {
		next = all[0].Gen
	}
	_, active := c.state.Files[c.Name]
	known := len(all) > 0 || active || c.retiredUpTo > 0
	unneededUpTo := max(c.retiredUpTo, verdict.SubSat(c.state.FirstGens[c.Name], 1)) // expired, or never written
	var files []layout.File
	for i, f := range c.files {
		head := c.log.results[i].headHash
		firstCatalogued := head != 0 && len(all) > 0 && head == all[0].HeadHash
		reachedCatalog := f.ActiveHandle != nil || f.Generation >= next || firstCatalogued
		if known && reachedCatalog {
			break
		}
		switch {
		case f.Scheme == layout.SchemeNative && f.Number <= unneededUpTo:
		case f.Scheme == layout.SchemeNative && head == 0:
			c.addMissingFiles(1, f.Path, f.Path) // an empty file is never rotated
			files = append(files, f)
		case head != 0 && !slices.ContainsFunc(all, func(g journal.CatalogEntry) bool { return g.HeadHash == head }):
			files, c.lacksLineCounts = append(files, f), true
		}
	}
	if slices.ContainsFunc(files, func(f layout.File) bool { return f.Scheme > layout.SchemeNative }) {
		c.expired = c.hasJournal // logrotate's names do not show how many files there were
		return
	}
	if r, _ := layout.ParseRotated(layout.RotatedName(c.Name, next)); known && r.Scheme == layout.SchemeNative {
		files = append(files, layout.File{RotatedInfo: r})
	}
	for i := 1; i < len(files); i++ {
		c.addMissingGenerations(files[i-1].Number+1, layout.CountMissingBetween(files[i-1], files[i]), files[i-1].RotatedInfo)
	}
	if len(files) == 0 || files[0].Number <= unneededUpTo+1 || c.partial {
		return
	}
	switch gone := files[0].Number - 1 - unneededUpTo; {
	case c.Handler.HasRetention && (c.retiredUpTo == 0 || c.state.Rebuilt):
		c.expired = true
	case !c.handlersKnown:
		c.coverage = max(c.coverage, coverSuffix)
		c.addUnproven(c.Name,
			"the oldest %s of %s %s gone, and nothing records why; if retention is the cause, use --partial",
			english.Plural(gone, "file", fmt.Sprint(gone, " files")), c.Path, english.Plural(gone, "is", "are"))
	default:
		var oldest layout.RotatedInfo
		if len(c.files) > 0 {
			oldest = c.files[0].RotatedInfo
		}
		c.addMissingGenerations(unneededUpTo+1, gone, oldest)
	}
}
