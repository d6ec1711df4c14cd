package verdict

import (
	"math/rand/v2"
	"strings"
	"testing"
)

// Each log holds random ranges of a run. The summary must lack exactly the records that no log has.
func TestSummarizeRunAcrossOverlappingLogs(t *testing.T) {
	random := rand.New(rand.NewPCG(55, 2))
	for range 500 {
		var last uint64
		written := map[uint64]bool{}
		counts := make([]RunCounts, 2+random.IntN(2))
		for i := range counts {
			s := RunCounts{Shared: true}
			for range random.IntN(5) {
				if skip := random.Uint64N(6); skip > 0 {
					s.Skipped, s.Unseen, s.Last = s.Skipped.With(s.Last+1, s.Last+skip), s.Unseen+skip, s.Last+skip
				}
				for range random.IntN(8) {
					s.Last++
					written[s.Last] = true
				}
			}
			counts[i], last = s, max(last, s.Last)
		}
		if got, want := SummarizeRun(counts...).Unseen, last-uint64(len(written)); got != want {
			t.Fatalf("%d unseen, want %d: %+v", got, want, counts)
		}
	}
}

func TestSpansKeepTheLatest(t *testing.T) {
	var s Spans
	for n := range uint64(100) {
		s = s.With(10*n+1, 10*n+5)
	}
	if len(strings.Fields(string(s))) != maxSpans || !strings.HasSuffix(string(s), " 991-995") {
		t.Error(s)
	}
}
