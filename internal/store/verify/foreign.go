package verify

import (
	"slices"

	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// catalogIsComplete reports whether the journal has seen every log of the directory begin.
// It has not if the first start found a loose file of our records, such as an export, because that looks like a log that
// has lost its journal. Another program's files, and a log directory inside this one, cause no finding.
func (d *directory) catalogIsComplete() bool { return d.hasJournal && !d.state.Rebuilt }

// withoutForeignFiles leaves out the files that have a log's names, but were there before our first write to it.
func (d *directory) withoutForeignFiles(l *log, files []layout.File) []layout.File {
	catalog := d.state.CatalogEntries(l.Name)
	neverWritten := d.catalogIsComplete() && len(catalog) == 0 && d.state.Files[l.Name].Gen == 0
	return slices.DeleteFunc(slices.Clone(files), func(f layout.File) bool {
		mayBeOlder := neverWritten || f.Generation < d.state.FirstGens[l.Name]
		if f.ActiveHandle != nil {
			mayBeOlder = neverWritten && !slices.Contains(d.namedLogs, l.Name)
		}
		if !mayBeOlder {
			return false
		}
		line, err := f.FirstLine()
		if err != nil { // reading it reports the error, unless it cannot be ours
			return neverWritten || f.Scheme == layout.SchemeNative
		}
		head := layout.HeadHash(line)
		inCatalog := slices.ContainsFunc(catalog, func(g journal.CatalogEntry) bool { return g.HeadHash == head })
		isNew := f.ActiveHandle != nil && line == nil
		return !isNew && !inCatalog && !layout.IsRecord(line)
	})
}

// An ownRange is the part of a file that we wrote. The zero value is the whole file.
type ownRange struct {
	from int64 // another logger wrote the file before our first start
	to   int64 // if not 0, another program may have continued it after its handler was removed
}

// excludes reports whether the line that ends at an offset is outside the range.
func (r ownRange) excludes(end int64) bool { return end <= r.from || r.to > 0 && end > r.to }

// ownRangeOf returns our part of a log's file, given its first line. A text file needs none: any line in it is valid.
func (d *directory) ownRangeOf(l *log, firstLine []byte) (r ownRange) {
	if !l.Handler.JSON {
		return r
	}
	head := layout.HeadHash(firstLine)
	active, isActive := d.state.Files[l.Name]
	oldest := active.CatalogEntry()
	newest := oldest
	if closed := d.state.ClosedGenerations[l.Name]; len(closed) > 0 {
		oldest = closed[0]
		if !isActive {
			newest = closed[len(closed)-1]
		}
	}
	if l.Handler.Former && newest.HeadHash == head {
		r.to = newest.Size
	}
	isFirst := oldest.HeadHash == head && oldest.Gen == max(1, d.state.FirstGens[l.Name])
	if isFirst && d.catalogIsComplete() && !layout.IsRecord(firstLine) {
		r.from = oldest.AdoptedSize
	}
	return r
}
