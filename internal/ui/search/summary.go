package search

import (
	"context"
	"errors"
	"time"

	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/consumer"
)

// A Summary is what came of a search.
type Summary struct {
	Trials  int     `json:"trials"`
	Seconds float64 `json:"seconds"`
	Workers int     `json:"workers"`
	Killed  int     `json:"killed,omitempty"` // process id of the worker that was killed on purpose
	Best    *result `json:"best,omitempty"`
	Dir     string  `json:"dir"`

	Accepted  uint64 `json:"accepted"`         // records that the workers' log calls have taken
	Committed uint64 `json:"committed"`        // of these, by the collector's count
	Written   uint64 `json:"written"`          // of these, read back from the log; fewer after retention or a handler's filter
	LastWords uint64 `json:"last_words"`       // that the killed worker had logged but not sent
	Disorder  uint64 `json:"disorder"`         // that stand twice, or before an earlier one of their worker
	Unread    string `json:"unread,omitempty"` // why the log could not be read back, such as that it has no JSON file
}

// count compares what the workers said, by run, with the collector's numbers. The killed worker may have logged more
// than it could say.
func (s *Summary) count(stats collector.Stats, accepted map[string]uint64) {
	for _, n := range accepted {
		s.Accepted += n
	}
	for _, run := range stats.Runs {
		if said, ours := accepted[run.Run]; ours {
			s.Accepted += max(said, run.Logged) - said
			s.Committed += run.Written
		}
	}
}

// readLog reads the records of these runs back, as any program can, from rotated and compressed files too.
func (s *Summary) readLog(ctx context.Context, began time.Time, runs map[string]uint64) error {
	log, err := consumer.Start(ctx, consumer.Config{Dir: s.Dir, Since: began})
	if err != nil {
		return err
	}
	defer log.Close()
	last := map[string]uint64{} // by run, the seq of its last record
	for r, err := range log.Records(ctx) {
		if errors.As(err, new(*consumer.Gap)) {
			continue // it shows in Written
		} else if err != nil {
			return err
		}
		if _, ours := runs[r.Run]; !ours { // of an earlier search, or of the master, as the record of a death is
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
