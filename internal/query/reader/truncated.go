package reader

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/base/shell"
	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// TruncatedNote returns a note that names a file that is missing or holds less than was committed to it. It returns "" if there
// is no such file, or no readable journal.
func (s Source) TruncatedNote() string {
	if s.isRemote() {
		return s.fetchFileNotes().Truncated
	}
	first := s.truncatedFiles()
	if len(first) == 0 {
		return ""
	}
	again := s.truncatedFiles() // rotation or retention may have run between reading the journal and listing the files
	for _, generation := range slices.Sorted(maps.Keys(again)) {
		if first[generation] != "" {
			return fmt.Sprintf(program.RewriteCommands(
				"records are missing: %s is gone or shorter than what was committed to it; run: logbraid verify %s"),
				again[generation], shell.Quote(s.Dir))
		}
	}
	return ""
}

// truncatedFiles returns the paths of the missing and shortened files, by generation.
func (s Source) truncatedFiles() map[uint64]string {
	// Read before the listing, so that it is not newer than the files.
	text, err := filesystem.ReadFile(layout.StatePath(s.Dir, layout.JournalFile))
	if err != nil {
		return nil
	}
	all, done, _ := openFiles(s.Path) // reading the files reports the error
	defer done()
	if len(all) == 0 {
		return nil
	}
	state := journal.ParseCatalog(text, s.Name)
	generations := slices.DeleteFunc(state.CatalogEntries(s.Name), func(g journal.CatalogEntry) bool {
		return g.Gen <= state.RetiredUpTo[s.Name] || g.HeadHash == 0
	})
	var files []layout.FileStats
	for _, p := range all {
		files = append(files, p.quickStats(generations))
	}
	// UnrecognizedNote reports these, so they must not count as missing
	for _, path := range s.unrecognizedFiles(dirCache{}) {
		files = append(files, logFile{layout.File{Path: path}}.quickStats(generations))
	}
	history := sync.OnceValue(func() verdict.History { return journal.Parse(text).ApplyAll().VerdictHistory })
	expected, _ := layout.MatchFiles(generations, state.Files[s.Name], files)
	short := map[uint64]string{}
	for _, m := range expected {
		if !m.LacksRecords() || history().AcceptedCount(verdict.FilesMissing, m.Key()) > 0 {
			continue
		}
		switch active := m.Gen == state.Files[s.Name].Gen; {
		case m.File != nil:
			if m.AdoptedSize == 0 { // a reformatted file may have fewer bytes but all its lines
				m.File.Lines = logFile{m.File.File}.countLines()
			}
			if m.LacksRecords() {
				short[m.Gen] = m.File.Path
			}
		case active || all[0].Scheme != layout.SchemeNative:
			short[m.Gen] = s.Path
		case m.Gen < all[0].Number: // the walk reports a gap after the oldest file
			short[m.Gen] = layout.RotatedName(s.Path, m.Gen)
		}
	}
	return short
}

// quickStats returns the file's size, unless it is compressed, and its head, unless its name identifies it.
func (lf logFile) quickStats(all []journal.CatalogEntry) layout.FileStats {
	m := layout.FileStats{File: lf.File, Bytes: layout.Unmeasured, Lines: layout.Unmeasured}
	if size, compressed := lf.stat(); !compressed {
		m.Bytes = size
	}
	if !lf.IdentifiedByName(all) {
		m.HeadHash = lf.readHeadHash()
	}
	return m
}

// countLines returns the number of the file's lines.
func (lf logFile) countLines() (n int64) {
	l, err := lf.openLines(0)
	if err != nil {
		return math.MaxInt64 // reading the file reports the error
	}
	defer l.close()
	l.assumeComplete = true
	for ; ; n++ {
		if _, err := l.in.Next(); err != nil && err != layout.ErrTooLong {
			return n
		}
	}
}
