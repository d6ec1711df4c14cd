package directory

import (
	"fmt"
	"time"

	"github.com/logbraid/logbraid/internal/base/english"
	"github.com/logbraid/logbraid/internal/query/logfile"
	"github.com/logbraid/logbraid/internal/query/source"
	"github.com/logbraid/logbraid/internal/store/undelivered"
)

// Caveats implements [source.Source].
func (s Source) Caveats(req source.CaveatRequest) source.Caveats {
	c := source.Caveats{TextCopy: s.textCopyNote}
	if !req.SkipFiles {
		c.Unrecognized = logfile.UnrecognizedNote(s.unrecognizedFiles(req.Dirs), req.Paths,
			"add it with another --dir", "add each with another --dir")
		c.Truncated = s.truncatedNote()
	}
	if !req.SkipBuffers {
		c.Undelivered = s.undeliveredNote()
	}
	return c
}

func (s Source) unrecognizedFiles(dirs source.DirCache) []string {
	if s.NamedByUser { // the user chose one file of the log
		return nil
	}
	return logfile.Unrecognized(s.Info, dirs)
}

// stuckAfter is how long a buffer may release nothing, while a collector runs, before its records count as stuck.
const stuckAfter = 400 * time.Millisecond

// undeliveredNote returns a note on how many records are stuck in the directory's buffer files, or "" if none are.
func (s Source) undeliveredNote() string {
	held, running := undelivered.CountInDir(s.Dir, stuckAfter)
	if held == 0 {
		return ""
	}
	records := english.Count(held,
		"record is not in the log yet: it stays in a buffer file", "records are not in the log yet: they stay in buffer files")
	if running {
		return fmt.Sprintf("up to %s until delivery to %s resumes; a process may be suspended, or the disk full", records, s.Dir)
	}
	return fmt.Sprintf("up to %s until the master of %s runs again", records, s.Dir)
}
