package status

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestLongTableShowsRecentFailuresThenLiveWorkers(t *testing.T) {
	for age, want := range map[time.Duration]string{
		time.Minute:    `who\n.*ci/frozen \(vanished\)\n(.*ci/dead.*\n){9}.*ci/live\n(.*\n){29}.* 562 more\n`,
		48 * time.Hour: `who\n.*ci/frozen \(vanished\)\n.*ci/live\n(.*\n){38}.* 562 more\n`,
	} {
		now := time.Now()
		runs := []collector.RunStats{
			{App: "ci", Worker: "live", Active: true, LastSeen: now},
			{App: "ci", Worker: "frozen", Run: "A", Vanished: true, LastSeen: now},
			{App: "ci", Worker: "frozen", Run: "B", Ended: true, LastSeen: now.AddDate(0, -1, 0)},
		}
		for i := range 600 {
			runs = append(runs, collector.RunStats{App: "ci", Worker: fmt.Sprint("dead", i), Vanished: true, LastSeen: now.Add(-age)})
		}
		var table strings.Builder
		testutil.Must(t, NewReport(collector.Stats{Runs: runs}).WriteTable(&table))
		if !regexp.MustCompile(want).MatchString(table.String()) {
			t.Errorf("600 workers died %v ago: want %s in\n%s", age, want, &table)
		}
	}
}
