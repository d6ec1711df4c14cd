package reader

import (
	"fmt"
	"maps"
	"os"
	"slices"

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
			return fmt.Sprintf(`records are missing: %s is gone or shorter than what was committed to it; run "collector verify %s"`, again[generation], s.Dir)
		}
	}
	return ""
}

// shortFiles returns their paths by generation.
func (s Source) shortFiles() map[uint64]string {
	text, err := os.ReadFile(layout.State(s.Dir, layout.Journal)) // before the listing, so that it is not newer
	if err != nil {
		return nil
	}
	all, done, _ := openParts(s.Path) // whoever reads the files meets the error
	defer done()
	if len(all) == 0 {
		return nil
	}
	numbered, byHead := map[uint64][]part{}, map[uint32][]part{}
	for _, p := range all {
		if p.Numbered() {
			numbered[p.Number] = []part{p}
		}
		if p.Scheme != layout.Own {
			head := p.head()
			byHead[head] = append(byHead[head], p) // two while logrotate makes a copy
		}
	}
	for _, path := range s.strays() { // they are reported as what they are
		p := part{layout.File{Path: path}}
		byHead[p.head()] = append(byHead[p.head()], p)
	}
	state, short := journal.Skim(text, s.Name), map[uint64]string{}
	for _, g := range state.Generations(s.Name) {
		if g.Gen <= state.Retired[s.Name] || g.Head == 0 {
			continue
		}
		files, active := slices.Concat(numbered[g.Gen], byHead[g.Head]), g.Gen == state.Files[s.Name].Gen
		if last := all[len(all)-1]; len(files) == 0 && active && last.Active != nil {
			files = []part{last}
		}
		switch {
		case len(files) > 0 && (g.Cut || !slices.ContainsFunc(files, func(p part) bool { return p.holds(g) })):
			short[g.Gen] = files[0].Path
		case len(files) == 0 && (active || all[0].Active != nil): // between rotated files, the walk notices a missing one
			short[g.Gen] = s.Path
		case len(files) == 0 && all[0].Scheme == layout.Own && g.Gen < all[0].Number: // under its names, logrotate may have deleted it
			short[g.Gen] = layout.RotatedName(s.Path, g.Gen)
		}
	}
	return short
}

// holds reports whether the file may have all of a generation. It counts lines only in a file that is too small: another tool
// may have written the same records in fewer bytes.
func (p part) holds(g journal.Generation) bool {
	size, packed := p.stat()
	if packed || size >= g.Size {
		return true
	}
	l, err := p.lines(0)
	if err != nil {
		return true // whoever reads the file meets the error
	}
	defer l.close()
	var n uint64
	for l.final = true; ; n++ {
		if _, err := l.in.Next(); err != nil && err != layout.ErrTooLong {
			return g.Base == 0 && n >= g.Lines
		}
	}
}
