package reader

import (
	"fmt"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/store/undelivered"
)

// Caveats says why the files hold only a part of what was logged: a handler's filter, changed handlers, a truncated file, one
// under a name that is not read, records that wait in buffer files.
// It can take a moment to tell those from records that are on their way.
func (l *Log) Caveats() (notes []string) {
	for _, s := range l.sources {
		if s.foreign {
			continue
		}
		for _, note := range []string{s.copyNote, s.Lacks(), s.Strays(l.sources...), s.Shortened(), s.Undelivered()} {
			if note != "" && !slices.Contains(notes, note) {
				notes = append(notes, note)
			}
		}
	}
	return notes
}

// Lacks says which records of its directory the source never got; "" if it got all, or was asked for by its name.
func (s Source) Lacks() string {
	if lacks := s.Output.Lacks(); lacks != "" && !s.named {
		return fmt.Sprintf("this is only part of the log in %s: %s", s.Dir, lacks)
	}
	return ""
}

// stuckAfter is how long a buffer may release nothing while a collector is at work.
const stuckAfter = 400 * time.Millisecond

// Undelivered says how many records are stuck in the directory's buffer files; "" if none are.
func (s Source) Undelivered() string {
	held := undelivered.Records(s.Dir, stuckAfter)
	if held == 0 {
		return ""
	}
	return fmt.Sprintf("up to %d records are not in the log yet: they stay in buffer files until the master of %s runs again", held, s.Dir)
}
