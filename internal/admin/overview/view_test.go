package overview

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/pkg/collector"
)

func TestWorkerAndItsWrapperCountAsOneWorker(t *testing.T) {
	report := status.NewReport(collector.Stats{Active: 3, Runs: []collector.RunStats{
		{App: "etl", Worker: "w1", Run: "OWN", Active: true},
		{App: "etl", Worker: "w1", Run: "WRAPPER", Active: true},
		{App: "etl", Worker: "w2", Run: "CLOSED", Ended: true},
		{App: "web", Worker: "w1", Run: "OTHER", Active: true},
	}})
	w := Config{Report: func() (status.Report, bool) { return report, true }}.Start()
	defer w.Close()
	if got := w.View().Connected; got != 2 {
		t.Errorf("got %d connected workers, want 2", got)
	}
}

func TestViewListsRecentFailuresThenLiveWorkers(t *testing.T) {
	for age, position := range map[time.Duration]int{time.Minute: 10, 48 * time.Hour: 1} {
		now := time.Now()
		runs := []collector.RunStats{
			{App: "ci", Worker: "live", Active: true, LastSeen: now.AddDate(0, -1, 0)},
			{App: "ci", Worker: "frozen", Vanished: true, LastSeen: now},
			{App: "ci", Worker: "closed", Ended: true, LastSeen: now},
		}
		for i := range 600 {
			runs = append(runs, collector.RunStats{App: "ci", Worker: fmt.Sprint("dead", i), Vanished: true, LastSeen: now.Add(-age)})
		}
		w := Config{Report: func() (status.Report, bool) { return status.NewReport(collector.Stats{Runs: runs}), true }}.Start()
		defer w.Close()
		workers := w.View().Workers
		for name, want := range map[string]int{"frozen": 0, "live": position, "closed": 602} {
			if got := slices.IndexFunc(workers, func(w Worker) bool { return w.Name == name }); got != want {
				t.Errorf("600 workers died %v ago: %s is in row %d, want %d", age, name, got, want)
			}
		}
		if !slices.Equal(SortWorkers(SortWorkers(workers, "name"), ""), workers) {
			t.Error("the default sort does not restore the view's order")
		}
	}
}

func TestViewListsRunsOnlyAfterAChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var stats collector.Stats
		var listings uint64
		w := Config{
			Summary: func() (status.Report, bool) { return status.NewReport(stats), true },
			Report: func() (status.Report, bool) {
				listings++
				r := status.NewReport(stats)
				r.Runs = []collector.RunStats{{Worker: "w1", Active: true, Totals: collector.Totals{Lost: listings}}}
				return r, true
			},
		}.Start()
		defer w.Close()
		expect := func(after string, want uint64) {
			t.Helper()
			time.Sleep(time.Second)
			v := w.View()
			if listings != want || v.Connected != 1 || v.TotalWorkers != 1 || v.Workers[0].Lost != want {
				t.Fatalf("after %s: got %d listings and %+v, want the worker of listing %d", after, listings, v.Workers, want)
			}
		}
		expect("the start", 1)
		expect("no change", 1)
		stats.Commits++
		expect("a commit", 2)
		stats.Active++
		expect("a heartbeat", 3)
		stats.Fullest++
		expect("a fuller buffer", 4)
		time.Sleep(idleWorkersTTL)
		expect("a long pause", 5)
	})
}
