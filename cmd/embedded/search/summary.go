package search

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/query/overview"
	"github.com/logbraid/logbraid/internal/ui/cli"
)

// A Summary is what came of a search. All but the best trial was read from the log.
type Summary struct {
	Trials  int              `json:"trials"`
	Seconds float64          `json:"seconds"`
	Workers int              `json:"workers"`
	Killed  int              `json:"killed,omitempty"` // process id of the worker that was killed on purpose
	Best    *result          `json:"best,omitempty"`
	Wrong   []overview.Group `json:"wrong"` // what went wrong
	// Accepted says how many records the workers' log calls have taken, Written how many of these are in the
	// log, and LastWords how many the killed worker had logged but not sent.
	Accepted  uint64 `json:"accepted"`
	Written   uint64 `json:"written"`
	LastWords uint64 `json:"last_words"`
	Disorder  uint64 `json:"disorder"` // records that stand twice, or before an earlier one of their worker
	Dir       string `json:"dir"`
}

// OK reports whether the log holds every accepted record once and in order.
func (s *Summary) OK() bool { return s.Written == s.Accepted && s.Disorder == 0 }

// readLog reads the log as any program can: each record is a JSON object. accepted is what the workers said, by run.
func (s *Summary) readLog(path string, accepted map[string]uint64) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	last := map[string]uint64{} // by run, the seq of its last record
	records := json.NewDecoder(bufio.NewReaderSize(f, 1<<20))
	for {
		var r struct {
			Run string
			Seq uint64
			// In the record of a death: whose it was, how many records it had logged, and how many of them were sent for it.
			DeadRun   string `json:"dead_run"`
			LastSeq   uint64 `json:"last_seq"`
			Recovered uint64
		}
		if err := records.Decode(&r); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return err
		}
		if _, ours := accepted[r.DeadRun]; ours {
			accepted[r.DeadRun], s.LastWords = r.LastSeq, r.Recovered
		}
		if _, ours := accepted[r.Run]; !ours {
			continue // of the master itself, or of an earlier search
		}
		if r.Seq <= last[r.Run] {
			s.Disorder++
			continue
		}
		last[r.Run] = r.Seq
		s.Written++
	}
	for _, n := range accepted {
		s.Accepted += n
	}
	return nil
}

// Write prints the summary for people.
func (s *Summary) Write(out io.Writer) error {
	killed, lastWords, proof := "", "", "each once and in order"
	if s.Killed != 0 {
		killed = ", one of them killed on purpose"
	}
	if s.LastWords > 0 {
		lastWords = fmt.Sprintf("\n               the %s last words of the killed worker too", cli.Count(s.LastWords))
	}
	if !s.OK() {
		proof = fmt.Sprintf("%d of them twice or out of order: THIS IS WRONG", s.Disorder)
	}
	wrong := []string{}
	for _, g := range slices.SortedFunc(slices.Values(s.Wrong), func(a, b overview.Group) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(b.Level, a.Level))
	}) {
		wrong = append(wrong, fmt.Sprintf("%2d x %s", g.Count, g.What()))
	}
	_, err := fmt.Fprintf(out, `%d trials in %.1f s on %d workers%s
  best         %v
  went wrong   %s
  the log      %s records accepted, %s in %s/app.jsonl, %s%s
  look at it   %[9]s/app.log   %[9]s/orders.jsonl   %[9]s/trades.jsonl
`, s.Trials, s.Seconds, s.Workers, killed,
		s.Best,
		cmp.Or(strings.Join(wrong, "\n               "), "nothing"),
		cli.Count(s.Accepted), cli.Count(s.Written), s.Dir, proof, lastWords)
	return err
}
