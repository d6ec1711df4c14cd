package follow

import (
	"io"
	"math"
	"slices"

	"github.com/logbraid/logbraid/internal/query/logfile"
	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// endOfFile is the offset after all of a file's text, however long that is.
const endOfFile = math.MaxInt64

// maxGenerationGap is more files than a log ever loses. A larger jump in generations means that a collector took a Unix time in a
// file name for a generation.
const maxGenerationGap = 10_000_000

// A Place is how far a reader has come in a file that may since have been deleted. Either Head or Generation may be 0. The zero Place
// is that of a reader which begins with whatever the log has.
type Place struct {
	Head       uint32
	Generation uint64 // it counts only if the journal does not have Head
	Offset     int64  // math.MaxInt64 for the file's end

	// finished is the file, if the reader has read all of it, and it is in the same listing as the files that follow.
	finished *logfile.File
}

// PlaceAt returns the place of a cursor. The zero Cursor is the start of a new log.
func PlaceAt(c layout.Cursor) Place { return Place{Generation: max(1, c.Generation), Offset: c.Offset} }

// FindUnread is the one function that decides whether a reader has missed something. files are the candidates for what it reads
// after from, oldest first; there is at least one. FindUnread returns the index of the file at which to continue, and how many
// files with unread records are gone before that one.
//
// The journal has the head and final size of each file, and of the last one that retention has deleted. So a reader that had reached
// the end of a deleted file has missed nothing. Where the journal does not help, the names of the files decide.
func FindUnread(path string, from Place, files []logfile.File) (next int, deleted uint64) {
	if from.directlyPrecedes(files[0]) {
		return 0, 0 // without parsing the journal
	}
	if from.Head == 0 && from.Generation == 0 {
		return 0, from.countByName(files[0])
	}
	c := readCatalog(path)
	at, inJournal := c.find(from)
	if inJournal || c.retiredUpTo > 0 {
		next = max(0, slices.IndexFunc(files, func(f logfile.File) bool { return c.mayContinue(f, at) }))
	}
	end := c.generationOf(files[next], at)
	switch {
	case inJournal && end == 0 && from.finished != nil: // the next file is not the writer's
		return next, 0
	case at.Gen == 0 || end == 0:
		return next, c.countWithoutGenerations(from, files[next], end)
	case end < at.Gen && from.Generation == 0 && from.finished == nil: // only older files are left
		return next, 1
	}
	first := at.Gen
	if from.Offset == endOfFile || inJournal && c.reachesEnd(from, at) {
		first++
	}
	first = max(first, c.state.FirstGens[c.name]) // lower numbers are another program's
	if end <= first || end-first >= maxGenerationGap {
		return next, 0
	}
	return next, end - first
}

func (p Place) directlyPrecedes(f logfile.File) bool {
	return p.Offset == endOfFile && p.Generation > 0 && f.Generation == p.Generation+1
}

// countByName returns how many files are missing before f, as far as the names in one listing show.
func (p Place) countByName(f logfile.File) uint64 {
	if p.finished == nil {
		return 0
	}
	return layout.CountMissingBetween(p.finished.File, f.File)
}

// A catalog is what the journal knows of one log's files. It is empty without a journal.
type catalog struct {
	state   *journal.State
	name    string
	entries []journal.CatalogEntry // oldest first, beginning with the last one that retention has deleted

	retiredUpTo uint64 // the generation of that file
}

func readCatalog(path string) catalog {
	var c catalog
	c.state, c.name, _ = layout.ReadState(path)
	c.entries = c.state.CatalogEntries(c.name)
	c.retiredUpTo = c.state.RetiredUpTo[c.name]
	if retired, ok := c.state.LastRetired[c.name]; ok {
		c.entries = slices.Insert(c.entries, 0, retired)
	}
	return c
}

// find returns the entry for the file of a place. If there is none, the result has only the place's own generation.
func (c catalog) find(p Place) (g journal.CatalogEntry, found bool) {
	for _, g := range slices.Backward(c.entries) {
		sameHead := p.Head != 0 && g.HeadHash == p.Head
		if sameHead || p.Head == 0 && g.Gen == p.Generation {
			return g, true
		}
	}
	return journal.CatalogEntry{Gen: p.Generation}, false
}

// mayContinue reports whether a reader in generation g may continue in f. It skips older files, and the backups that retention has
// left behind.
func (c catalog) mayContinue(f logfile.File, g journal.CatalogEntry) bool {
	generation := c.generationOf(f, g)
	awaitsDeletion := f.Scheme == layout.SchemeNative && generation > g.Gen
	return awaitsDeletion || generation >= g.Gen && generation > c.retiredUpTo
}

// generationOf returns the generation of a file, or 0 if that is unknown. previous is the file that the reader comes from.
func (c catalog) generationOf(f logfile.File, previous journal.CatalogEntry) uint64 {
	if f.Generation > 0 {
		return f.Generation
	}
	g, found := c.find(Place{Head: f.Head()})
	if found || f.ActiveHandle == nil || len(c.entries) == 0 {
		return g.Gen
	}
	// The journal does not have the active file's first line yet, and may still call a deleted file active.
	if previous.HeadHash != 0 {
		return max(c.state.NextGen(c.name), previous.Gen+1)
	}
	return c.state.NextGen(c.name)
}

// reachesEnd reports whether a place is at the end of its generation g.
func (c catalog) reachesEnd(p Place, g journal.CatalogEntry) bool {
	switch {
	case p.Offset == g.Size:
		return true
	case p.finished == nil:
		return false
	}
	return g.Gen > c.retiredUpTo || textSize(*p.finished) >= g.Size // a backup may have only the beginning of a deleted file
}

// textSize returns how much of a file's text can be read.
func textSize(f logfile.File) int64 {
	text, done, err := f.OpenText()
	if err != nil {
		return 0
	}
	defer done()
	size, _ := io.Copy(io.Discard, text)
	return size
}

// countWithoutGenerations is for a reader that leaves or enters a file of an unknown generation. Such a file is older than the
// journal's catalog, or there is no journal. generation is that of next, or 0. An unknown number of files counts as one.
func (c catalog) countWithoutGenerations(from Place, next logfile.File, generation uint64) uint64 {
	switch {
	case from.Head == 0 || from.Head == next.Head():
		return 0
	case c.retiredUpTo > 0 && generation <= c.retiredUpTo+1: // retention has deleted files that are newer than the reader's
		return 1
	case from.finished != nil:
		return from.countByName(next)
	case from.Offset == endOfFile && from.Generation > 0 && next.ActiveHandle != nil:
		return 0 // a follower, whose file has been deleted while it was open
	}
	return 1
}
