package journal

import (
	"math"
	"time"
)

// Findings end with the records of their time, so the journal keeps a time for each closed file. It is the wall clock in Unix
// milliseconds, cut to the second as in entries, but it goes up with every file that is begun or closed, whatever the clock does.

// Times is the part of the catalog that says which time the files cover.
type Times struct {
	Latest  int64            `json:"latest,omitempty"`  // the last time that was given to a file
	Expired int64            `json:"expired,omitempty"` // when the newest file was closed that retention has deleted
	Since   map[string]int64 `json:"since,omitempty"`   // by path: its files hold nothing from that time or before
}

// Stamp returns the time of something that happens now: behind all closed files, and not behind the active ones.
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

// MarkQuiet notes at a start that none of the open runs has been heard yet.
func (s *State) MarkQuiet(now time.Time) {
	for id, r := range s.Runs {
		if !r.Ended && r.Quiet == 0 {
			r.Quiet = s.Stamp(now)
			s.Runs[id] = r
		}
	}
}
