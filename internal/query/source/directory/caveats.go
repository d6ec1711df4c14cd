package directory

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/base/english"
	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/query/logfile"
	"github.com/logbraid/logbraid/internal/query/source"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/undelivered"
)

// Caveats implements [source.Source].
func (s Source) Caveats(ctx context.Context, req source.CaveatRequest) source.Caveats {
	c := source.Caveats{TextCopy: s.textCopyNote}
	e := s.readEvidence()
	q := e.newQuestion(ctx, *cmp.Or(req.Asked, new(source.Question)))
	if !req.SkipFiles {
		c.Unrecognized = logfile.UnrecognizedNote(s.unrecognizedFiles(req.Dirs), req.Paths,
			"add it with another --dir", "add each with another --dir")
		outside := e.outsidePeriod(q.period())
		c.Truncated = e.truncatedNote(func(f lackingFile) bool {
			if req.Asked == nil { // the read and the note on unrecognized files report these
				return !f.inGap && f.renamedTo == ""
			}
			return !slices.Contains(req.Paths, f.renamedTo) && !outside(f.CatalogEntry) && q.coversGeneration(f.Gen)
		})
	}
	if req.Asked != nil {
		c.Expired = e.retentionNote(q)
		c.Lost = e.lostNote(ctx, q, len(req.Paths) > 1)
	}
	if !req.SkipBuffers && !(q.SkipLate && s.isLocked()) {
		c.Undelivered, c.Late = s.undeliveredNote(func(b undelivered.Buffer) bool {
			return req.Asked == nil || q.coversBuffer(b) && !e.isBufferAccepted(b)
		})
	}
	return c
}

func (s Source) isLocked() bool {
	_, held := filesystem.ReadLockHolder(layout.StatePath(s.Dir, layout.LockFile))
	return held
}

func (s Source) unrecognizedFiles(dirs source.DirCache) []string {
	if s.NamedByUser { // the user chose one file of the log
		return nil
	}
	return logfile.Unrecognized(s.Info, dirs)
}

// stuckAfter is how long a buffer may release nothing, while a collector runs, before its records count as stuck.
const stuckAfter = 400 * time.Millisecond

// undeliveredNote returns a note on how many records are stuck in those of the directory's buffer files for which concerns is
// true, or "" if none are. running reports that a collector may yet deliver them.
func (s Source) undeliveredNote(concerns func(undelivered.Buffer) bool) (note string, running bool) {
	stuck, running := undelivered.FindInDir(s.Dir, stuckAfter)
	var held uint64
	for _, b := range stuck {
		if concerns(b) {
			held += b.RecordCount
		}
	}
	if held == 0 {
		return "", false
	}
	records := english.Count(held,
		"record is not in the log yet: it stays in a buffer file", "records are not in the log yet: they stay in buffer files")
	if running {
		return fmt.Sprintf("up to %s until delivery to %s resumes; a process may be suspended, or the disk full", records, s.Dir), true
	}
	return fmt.Sprintf("up to %s until the master of %s runs again", records, s.Dir), false
}
