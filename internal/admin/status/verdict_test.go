package status

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func healthyReport(runs ...collector.RunStats) Report {
	s := collector.Stats{PID: 1, Connected: true, Active: 1, Runs: runs}
	for _, r := range runs {
		s.Totals = s.Totals.Add(r.Totals)
	}
	s.Verdict = verdict.Of(verdict.Finding{Cause: verdict.Lost, Count: s.Lost}, verdict.Finding{Cause: verdict.Unseen, Count: s.Unseen})
	s.SinceStart = s.Verdict
	return NewReport(s)
}

func TestHeadline(t *testing.T) {
	for _, c := range []struct {
		change      func(*collector.Stats)
		wantText    string
		healthy, ok bool
	}{
		{func(*collector.Stats) {}, "Every record is arriving", true, true},
		{func(s *collector.Stats) { s.Active = 0 }, "No worker is connected", true, true},
		{func(s *collector.Stats) { s.Verdict = verdict.Verdict{} }, "unknown", true, false},
		{func(s *collector.Stats) {
			*s = healthyReport(collector.RunStats{Totals: collector.Totals{Logged: 2, Lost: 2}}).Stats
		}, "incomplete: 2 records lost", true, false},
		{func(s *collector.Stats) { s.Partitions = &collector.PartitionStats{Untaken: []int{4}} }, "partitions 4", true, false},
		{func(s *collector.Stats) { s.Blocked = "a rival" }, "a rival", false, false},
		{func(s *collector.Stats) { s.Rejecting = "logs.a.b" }, "logs.a.b", false, false},
	} {
		r := healthyReport()
		c.change(&r.Stats)
		for _, r := range []Report{r, Merge([]Report{{collector.Stats{Connected: true, Verdict: verdict.Of()}}, r})} {
			if text, ok := r.Headline(); !strings.Contains(text, c.wantText) || ok != c.ok || (r.Health() == nil) != c.healthy {
				t.Errorf("%q, ok %v, health %v; want %+v", text, ok, r.Health(), c)
			}
		}
	}
}

func TestShortTableIsBoundedAndShowsLosses(t *testing.T) {
	for _, workers := range []int{3, 20_000} {
		runs := []collector.RunStats{{App: "etl", Worker: "zz", Run: "z", Totals: collector.Totals{Logged: 5, Lost: 5}, Ended: true}}
		for i := range 20_000 {
			runs = append(runs, collector.RunStats{App: "etl", Worker: fmt.Sprint("w", i%workers), Run: fmt.Sprint(i), Totals: collector.Totals{Logged: 1, Written: 1}})
		}
		var short, full strings.Builder
		r := healthyReport(runs...)
		testutil.Must(t, errors.Join(r.WriteTable(&short), r.WriteFullTable(&full)))
		got := short.String()
		if strings.Count(got, "\n") > 60 || !strings.Contains(got, "etl/zz") || !strings.HasSuffix(got, "verdict: incomplete: 5 records lost\n") || strings.Count(full.String(), "etl/") != len(runs) {
			t.Errorf("%.4000s", got)
		}
	}
}

func TestMergeCountsARunOnce(t *testing.T) {
	reportOf := func(first, last uint64) Report {
		return healthyReport(collector.RunStats{Run: "r", Totals: collector.Totals{Logged: last, Written: last - first + 1, Unseen: first - 1}})
	}
	replica := reportOf(16, 30)
	replica.Stream = &collector.StreamStats{Name: "LOGS"}
	for unseen, reports := range map[uint64][]Report{
		0:  {reportOf(1, 10), reportOf(21, 30), reportOf(11, 20)},
		10: {reportOf(21, 30), reportOf(1, 10)},
		15: {replica, replica},
	} {
		r := Merge(reports)
		if want := (collector.Totals{Logged: 30, Written: 30 - unseen, Unseen: unseen}); r.Totals != want || len(r.Runs) != 1 || r.Verdict.Count(verdict.Unseen) != unseen {
			t.Errorf("%+v, %v; want %+v", r.Totals, r.Verdict, want)
		}
	}
}

// A run's first ten records went to an earlier log, which has all or some of them.
func TestStoredLogExplainsUnseenRecords(t *testing.T) {
	running := healthyReport(collector.RunStats{Run: "r", Totals: collector.Totals{Logged: 30, Written: 20, Unseen: 10}})
	for stored, want := range map[uint64]uint64{10: 0, 6: 4} {
		earlier := verdict.LogSummary{Verdict: verdict.Of(), Runs: []verdict.RunCounts{{Run: "r", LastSeq: stored}}}
		if got := CombinedVerdict([]Report{running}, earlier); got.Count(verdict.Unseen) != want {
			t.Errorf("with %d records stored: got %q, want %d unseen", stored, got, want)
		}
	}
}

func TestMetricsDuringStartup(t *testing.T) {
	for ready, want := range map[bool]string{false: "\nlogbraid_starting 1\n", true: "\nlogbraid_ready 1\n"} {
		w := httptest.NewRecorder()
		Mux(func() (Report, bool) { return healthyReport(), ready }).ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/metrics", nil))
		if got := w.Body.String(); !strings.Contains(got, want) || strings.Contains(got, `logbraid_verdict{state="complete"} 1`) != ready {
			t.Errorf("ready %v:\n%s", ready, got)
		}
	}
}
