package reader

import (
	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// Parts returns what each of the log's directories covers.
func (l *Log) Parts() (parts []verdict.Part) {
	for _, s := range l.sources {
		if s.isRemote() {
			parts = append(parts, s.remote.info.Parts...)
		}
		if s.external || s.isRemote() {
			continue
		}
		part, _ := layout.ReadPart(s.Dir) // the verdict reports a damaged file
		if part.ID != "" {
			parts = append(parts, part)
		}
	}
	return parts
}

// PartNote returns a note if other collectors' directories may have records that match the filter, and otherwise "". Unlike a
// caveat it does not mean that the given directories lack any of their own records.
func (l *Log) PartNote(f filter.Filter) string {
	return layout.PartNote(l.Parts(), layout.Question{Apps: f.RequiredApps(), Since: f.Since})
}

// InfoNotes returns the notes that, unlike Caveats, do not mean that the given files lack records.
func (l *Log) InfoNotes(f filter.Filter) (notes []string) {
	for _, note := range []string{l.PartNote(f), l.sameNameNote()} {
		if note != "" {
			notes = append(notes, note)
		}
	}
	return notes
}

// Notes returns the Caveats and InfoNotes, for a caller that only shows them.
func (l *Log) Notes(f filter.Filter) []string { return append(l.Caveats(), l.InfoNotes(f)...) }
