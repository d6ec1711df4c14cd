package search

import (
	"context"
	"errors"
	"time"

	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/consumer"
)

// A Summary is the result of a search.
type Summary struct {
	Trials  int     `json:"trials"`
	Seconds float64 `json:"seconds"`
	Workers int     `json:"workers"`
	Killed  int     `json:"killed,omitempty"` // process id of the worker that was killed on purpose
	Best    *result `json:"best,omitempty"`
	Dir     string  `json:"dir"`

	Accepted  uint64 `json:"accepted"`         // records accepted by the workers' log calls
	Committed uint64 `json:"committed"`        // of these, by the collector's count
	Written   uint64 `json:"written"`          // of these, read back from the log; fewer after retention or a handler's filter
	LastWords uint64 `json:"last_words"`       // records that the killed worker had logged but not sent
	Disorder  uint64 `json:"disorder"`         // records that are duplicated or out of order
	Unread    string `json:"unread,omitempty"` // why the log could not be read back, for example because it has no JSON file
}

// count totals the workers' reported counts and the collector's counts, by run. The killed worker may have logged more than
// it last reported.
func (s *Summary) count(stats collector.Stats, accepted map[string]uint64) {
	for _, n := range accepted {
		s.Accepted += n
	}
	for _, run := range stats.Runs {
		if reported, ours := accepted[run.Run]; ours {
			s.Accepted += max(reported, run.Logged) - reported
			s.Committed += run.Written
		}
	}
}

// readLog reads these runs' records back through the public API, including rotated and compressed files.
func (s *Summary) readLog(ctx context.Context, began time.Time, runs map[string]uint64) error {
	log, err := consumer.Start(ctx, consumer.Config{Dir: s.Dir, Since: began})
	if err != nil {
		return err
	}
	defer log.Close()
	last := map[string]uint64{} // by run, the seq of its last record
	for r, err := range log.Records(ctx) {
		if errors.As(err, new(*consumer.Gap)) {
			continue // a gap shows up as a lower Written
		} else if err != nil {
			return err
		}
		if _, ours := runs[r.Run]; !ours { // from an earlier search, or from the master, which logs a worker's death
			dead, _ := r.Str("dead_run")
			if n, ok := r.Int("recovered"); ok && runs[dead] > 0 {
				s.LastWords = uint64(n)
			}
			continue
		}
		if r.Seq <= last[r.Run] {
			s.Disorder++
			continue
		}
		last[r.Run] = r.Seq
		s.Written++
	}
	return nil
}
