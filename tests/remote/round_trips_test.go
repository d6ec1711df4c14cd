//go:build unix

package remote

import (
	"math"
	"strings"
	"testing"
)

// The run's second record is in the other part, and is the oldest. Only the knowledge of all seqs keeps the run in order.
func TestMergeAsksAgainOnlyForALargeAnswer(t *testing.T) {
	t.Parallel()
	at := func(hour, record string) string { return strings.Replace(record, "T10", "T"+hour, 1) }
	for padding, extraCalls := range map[int]int{1: 0, 150: 1} {
		var others strings.Builder
		for i := range padding {
			others.WriteString(strings.Replace(line(i+1, strings.Repeat("x", 10_000)), `"r"`, `"other"`, 1))
		}
		first, second := at("11", line(1, "first")), at("09", line(2, "second"))
		proxy := startCutter(t, servePage(t, writeLog(t, others.String()+first)))
		ask(t, "logs", "--json", proxy.url).expect(t, 0)
		alone, _ := proxy.reset(-1, math.MaxInt)
		got := ask(t, "logs", "--json", proxy.url, servePage(t, writeLog(t, second)))
		if difference := firstDifference(got.stdout, others.String()+first+second); difference != "" {
			t.Errorf("after %d other records: %.300s", padding, difference)
		}
		if merged, _ := proxy.reset(-1, math.MaxInt); len(merged) != len(alone)+extraCalls {
			t.Errorf("after %d other records: got %d calls, want %d", padding, len(merged), len(alone)+extraCalls)
		}
	}
}
