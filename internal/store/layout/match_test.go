package layout

import (
	"os"
	"slices"
	"testing"

	"github.com/logbraid/logbraid/internal/store/journal"
)

func TestMatchFilesChoosesAmongAGenerationsFiles(t *testing.T) {
	g := journal.CatalogEntry{Gen: 1, Size: 100, HeadHash: 7, LineCount: 10}
	file := func(name string, head uint32, lines int64) FileStats {
		r, _ := ParseRotated(name)
		return FileStats{File: File{Path: name, RotatedInfo: r}, HeadHash: head, Lines: lines, Bytes: max(10*lines, Unmeasured)}
	}
	active := func(head uint32, lines int64) FileStats {
		f := file("a", head, lines)
		f.ActiveHandle = new(os.File)
		return f
	}
	const backup, archive = "a.2027-01-01", "a.000001.gz"
	for name, c := range map[string]struct {
		chosen, other FileStats
		presence      journal.FilePresence
	}{
		"archive, short backup":          {file(archive, 0, Unmeasured), file(backup, 7, 3), journal.InPlace},
		"whole copy, damaged archive":    {file(backup, 7, 10), file(archive, 7, 4), journal.InPlace},
		"whole copy, unreadable archive": {file(backup, 7, 10), file(archive, 0, 0), journal.InPlace},
		"truncated file, backup's gzip":  {file("a.000001", 0, 4), file(backup+".gz", 7, Unmeasured), journal.InPlace},
		"active file, short backup":      {active(7, 10), file(backup, 7, 3), journal.InPlace},
		"copytruncate":                   {file("a.1", 7, 10), active(0, 0), journal.MovedByLogrotate},
		"copytruncate, regrown":          {file("a.1", 7, 10), active(8, 50), journal.MovedByLogrotate},
		"logrotate's gzip, short backup": {file("a.1.gz", 7, Unmeasured), file(backup, 7, 3), journal.MovedByLogrotate},
	} {
		files := []FileStats{c.chosen, c.other}
		for range 2 {
			slices.Reverse(files)
			matches, _ := MatchFiles([]journal.CatalogEntry{g}, journal.FileRange{Gen: 1, HeadHash: 7}, files)
			if m := matches[0]; m.File.Path != c.chosen.Path || m.Presence != c.presence {
				t.Errorf("%s: got %s with presence %d, want %s with %d", name, m.File.Path, m.Presence, c.chosen.Path, c.presence)
			}
		}
	}
}
