package directory

import (
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/base/shell"
	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/query/logfile"
	"github.com/logbraid/logbraid/internal/query/source"
	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// truncatedNote returns a note that names a file that is missing or holds less than was committed to it. It returns "" if there
// is no such file, or no readable journal.
func (s Source) truncatedNote() string {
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

// truncatedFiles names the missing and shortened files, by generation.
// Comparing sizes misses edits that do not shrink a file, losses in compressed files, in logrotate's files or in the
// last commit, and any truncation if the journal is unreadable.
func (s Source) truncatedFiles() map[uint64]string {
	// Read before the listing, so that it is not newer than the files.
	text, err := filesystem.ReadFile(layout.StatePath(s.Dir, layout.JournalFile))
	if err != nil {
		return nil
	}
	all, done, _ := logfile.List(s.Path) // reading the files reports the error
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
		files = append(files, quickStats(p, generations))
	}
	// Another caveat reports these, so they must not count as missing
	for _, path := range s.unrecognizedFiles(source.DirCache{}) {
		files = append(files, quickStats(logfile.File{File: layout.File{Path: path}}, generations))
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
				m.File.Lines = logfile.File{File: m.File.File}.CountLines()
			}
			if m.LacksRecords() {
				short[m.Gen] = m.File.Path
			}
		case active || all[0].Scheme != layout.SchemeNative:
			short[m.Gen] = s.Path
		case m.Gen < all[0].Number: // the walk reports a gap after the oldest file
			short[m.Gen] = layout.DescribeMissing(s.Path, m.Gen, all[0].RotatedInfo)
		}
	}
	return short
}

// quickStats returns the file's size, unless it is compressed, and its head, unless its name identifies it.
func quickStats(lf logfile.File, all []journal.CatalogEntry) layout.FileStats {
	m := layout.FileStats{File: lf.File, Bytes: layout.Unmeasured, Lines: layout.Unmeasured}
	if size, compressed := lf.Stat(); !compressed {
		m.Bytes = size
	}
	if !lf.IdentifiedByName(all) {
		m.HeadHash = lf.Head()
	}
	return m
}
