package reader

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// Shortened names a file that is gone or holds less than was committed to it; "" if there is none, or no journal that can be read.
func (s Source) Shortened() string {
	first := s.shortFiles()
	if len(first) == 0 {
		return ""
	}
	again := s.shortFiles() // rotation and retention may have come between the journal and the listing
	for _, generation := range slices.Sorted(maps.Keys(again)) {
		if first[generation] != "" {
			return fmt.Sprintf(program.Hint(`records are missing: %s is gone or shorter than what was committed to it; run "logbraid verify %s"`), again[generation], s.Dir)
		}
	}
	return ""
}

// shortFiles returns their paths by generation.
func (s Source) shortFiles() map[uint64]string {
	text, err := filesystem.ReadFile(layout.State(s.Dir, layout.Journal)) // before the listing, so that it is not newer
	if err != nil {
		return nil
	}
	all, done, _ := openParts(s.Path) // whoever reads the files meets the error
	defer done()
	if len(all) == 0 {
		return nil
	}
	state := journal.Skim(text, s.Name)
	generations := slices.DeleteFunc(state.Generations(s.Name), func(g journal.Generation) bool { return g.Gen <= state.Retired[s.Name] || g.Head == 0 })
	var files []layout.Measured
	for _, p := range all {
		files = append(files, p.measure(generations))
	}
	for _, path := range s.strays() { // they are reported as what they are
		files = append(files, part{layout.File{Path: path}}.measure(generations))
	}
	history := sync.OnceValue(func() verdict.History { return journal.Parse(text).Latest().History })
	expected, _ := layout.MatchFiles(generations, state.Files[s.Name], files)
	short := map[uint64]string{}
	for _, m := range expected {
		if !m.Lacking() || history().Excused(verdict.FilesMissing, m.Key()) > 0 {
			continue
		}
		switch active := m.Gen == state.Files[s.Name].Gen; {
		case m.File != nil:
			if m.Base == 0 { // too few bytes may still be enough lines
				m.File.Lines = part{m.File.File}.count()
			}
			if m.Lacking() {
				short[m.Gen] = m.File.Path
			}
		case active || all[0].Scheme != layout.Own:
			short[m.Gen] = s.Path
		case m.Gen < all[0].Number: // behind that, the walk notices a missing file
			short[m.Gen] = layout.RotatedName(s.Path, m.Gen)
		}
	}
	return short
}

// measure takes the file's size, and its head where the name is not enough.
func (p part) measure(all []journal.Generation) layout.Measured {
	m := layout.Measured{File: p.File, Bytes: layout.Unmeasured, Lines: layout.Unmeasured}
	if size, packed := p.stat(); !packed {
		m.Bytes = size
	}
	if !p.Identifies(all) {
		m.Head = p.head()
	}
	return m
}

// count returns the number of the file's lines.
func (p part) count() (n int64) {
	l, err := p.lines(0)
	if err != nil {
		return math.MaxInt64 // whoever reads the file meets the error
	}
	defer l.close()
	for l.final = true; ; n++ {
		if _, err := l.in.Next(); err != nil && err != layout.ErrTooLong {
			return n
		}
	}
}
