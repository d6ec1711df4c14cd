package verify

import (
	"slices"

	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// Another program may have used a log's names: before logbraid's first start in the directory, or after the log's handler was
// removed. This file separates its files and lines from ours, so that they are not reported as damage.

// catalogIsComplete reports whether the journal has seen every log of the directory begin. A rebuilt journal has not.
// The first start also rebuilds one if it finds a loose file of our records, such as an export, because that looks like a log
// that has lost its journal.
func (d *directory) catalogIsComplete() bool { return d.hasJournal && !d.state.Rebuilt }

// wasNeverWritten reports whether the journal proves that no collector has written to the log.
func (d *directory) wasNeverWritten(l *log) bool {
	return d.catalogIsComplete() && len(d.state.CatalogEntries(l.Name)) == 0 && d.state.Files[l.Name].Gen == 0
}

// withoutForeignFiles leaves out the files that have a log's names, but were there before our first write to it.
func (d *directory) withoutForeignFiles(l *log, files []layout.File) []layout.File {
	neverWritten := d.wasNeverWritten(l)
	return slices.DeleteFunc(slices.Clone(files), func(f layout.File) bool {
		return d.mayPredateLog(l, f, neverWritten) && d.looksForeign(l, f, neverWritten)
	})
}

// mayPredateLog reports whether the journal allows that the file was there before our first write to the log.
func (d *directory) mayPredateLog(l *log, f layout.File, neverWritten bool) bool {
	if f.ActiveHandle != nil {
		return neverWritten && !slices.Contains(d.namedLogs, l.Name) // a file that the user has named is always checked
	}
	return neverWritten || f.Generation < d.state.FirstGens[l.Name]
}

// looksForeign reports whether the file's first line shows that another program wrote it.
func (d *directory) looksForeign(l *log, f layout.File, neverWritten bool) bool {
	line, err := f.FirstLine()
	if err != nil { // keep an unreadable file only if it can be ours; the scan then reports the error
		return neverWritten || f.Scheme == layout.SchemeNative
	}
	if f.ActiveHandle != nil && line == nil { // a collector has just created it
		return false
	}
	head := layout.HeadHash(line)
	isThisFile := func(g journal.CatalogEntry) bool { return g.HeadHash == head }
	return !layout.IsRecord(line) && !slices.ContainsFunc(d.state.CatalogEntries(l.Name), isThisFile)
}

// An ownRange is the part of a file that we wrote. The zero value is the whole file.
type ownRange struct {
	from int64 // another logger wrote the bytes before this offset
	to   int64 // if not 0, another program may have written the bytes after this offset
}

// excludes reports whether the line that ends at an offset is outside the range.
func (r ownRange) excludes(end int64) bool { return end <= r.from || r.to > 0 && end > r.to }

// ownRangeOf returns our part of a log's file, given its first line. A text file needs none: any line in it is valid.
func (d *directory) ownRangeOf(l *log, firstLine []byte) (r ownRange) {
	if !l.Handler.JSON {
		return r
	}
	head := layout.HeadHash(firstLine)
	oldest, newest := d.oldestAndNewestGeneration(l)

	// Only the log's first file can begin with another logger's lines.
	isFirstFile := oldest.HeadHash == head && oldest.Gen == max(1, d.state.FirstGens[l.Name])
	if isFirstFile && d.catalogIsComplete() && !layout.IsRecord(firstLine) {
		r.from = oldest.AdoptedSize
	}

	// Only its last file can end with them, once the handler is removed.
	if newest.HeadHash == head && l.Handler.Former {
		r.to = newest.Size
	}
	return r
}

// oldestAndNewestGeneration returns the first and the last file of the log that the journal knows. They may be the same.
func (d *directory) oldestAndNewestGeneration(l *log) (oldest, newest journal.CatalogEntry) {
	active, hasActive := d.state.Files[l.Name]
	closed := d.state.ClosedGenerations[l.Name]
	switch {
	case len(closed) == 0:
		return active.CatalogEntry(), active.CatalogEntry()
	case hasActive:
		return closed[0], active.CatalogEntry()
	}
	return closed[0], closed[len(closed)-1]
}
