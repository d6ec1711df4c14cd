package journal

import (
	"math"
	"time"
)

// A finding expires when retention deletes the records of its time, so the journal keeps a time for each closed file. That
// time is the wall clock in Unix milliseconds, truncated to the second as in entries. It is also strictly monotonic: it
// increases with every file that is begun or closed, even if the clock does not.

// Times is the part of the catalog that records which period the files cover.
type Times struct {
	Latest  int64            `json:"latest,omitempty"`  // the last time assigned to a file
	Expired int64            `json:"expired,omitempty"` // closing time of the newest file that retention has deleted
	Since   map[string]int64 `json:"since,omitempty"`   // by path: the log's files hold nothing from this time or earlier
}

// Stamp returns the time of an event that happens now. It is later than the closing time of every closed file, and not later
// than the one that an active file will get.
func (s *State) Stamp(now time.Time) int64 { return max(now.Unix()*1000, s.Times.Latest+1) }

func (s *State) tick() int64 {
	s.Times.Latest = s.Stamp(s.now)
	return s.Times.Latest
}

// Horizon returns the time up to which retention has deleted the records of all logs for which counts is true.
func (s *State) Horizon(counts func(path string) bool) int64 {
	horizon := int64(math.MaxInt64)
	for path, since := range s.Times.Since {
		if since < min(horizon, s.Times.Expired) && counts(path) {
			horizon = since
		}
	}
	return min(horizon, s.Times.Expired)
}

// MarkQuiet marks all open runs as not responding. It is called at startup, before any of them can have responded.
func (s *State) MarkQuiet(now time.Time) {
	for id, r := range s.Runs {
		if !r.Ended && r.Quiet == 0 {
			r.Quiet = s.Stamp(now)
			s.Runs[id] = r
		}
	}
}
