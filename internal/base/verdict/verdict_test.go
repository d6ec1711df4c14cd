package verdict

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestVerdictFromFindings(t *testing.T) {
	for _, c := range []struct {
		v       Verdict
		text    string
		missing uint64
	}{
		{Of(), "complete", 0},
		{Of(Finding{Lost, 0, "w1"}), "complete", 0},
		{Of(Finding{FilesMissing, 1, "a"}, Finding{FilesMissing, 1, "b"}), "incomplete: 2 log files deleted or truncated (such as a)", 0},
		{Verdict{}, "unknown: no verdict was reported", 0},
		{Verdict{}.Without(Lost), "unknown: no verdict was reported", 0},
		{Of(Finding{StreamGap, 1, ""}, Finding{Lost, 1200, ""}, Finding{Lost, 34, "w\x1b1"}), "incomplete: 1,234 records lost (w\ufffd1); 1 gap in the stream", 1234},
		{Of(Finding{Lost, 1, ""}).With(Finding{Unproven, 1, "no JSON file"}), "incomplete: 1 record lost; no JSON file", 1},
		{Of(Finding{Lost, 1, ""}, Finding{"newer", 2, ""}).Without(Lost), "unknown: 2 cases of newer", 0},
		{Of(Finding{Lost, math.MaxUint64, ""}, Finding{Lost, 1, ""}), "incomplete: 18,446,744,073,709,551,615 records lost", math.MaxUint64},
	} {
		if c.v.String() != c.text || c.v.Missing != c.missing || (c.v.ExitCode() == 0) != (c.text == "complete") {
			t.Errorf("%q, %d missing, exit %d; want %q, %d", c.v, c.v.Missing, c.v.ExitCode(), c.text, c.missing)
		}
	}
}

func TestEveryCauseExitsNonzeroAndIsDocumented(t *testing.T) {
	page := testutil.ReadFile(t, "../../../docs/reference/verify.md")
	for _, cause := range Causes() {
		v := Of(Finding{Cause: cause, Count: 1})
		scope := map[bool]string{false: "run", true: "directory"}[cause.IsDirectoryWide()]
		if row := fmt.Sprintf("| `%s` | %s | %s |", cause, v.State, scope); v.ExitCode() != 3 || !strings.Contains(page, row) {
			t.Errorf("exit %d; verify.md needs the row %s", v.ExitCode(), row)
		}
	}
}

// Each log holds random ranges of a run. The summary must lack exactly the records that no log has.
func TestSummarizeRunAcrossOverlappingLogs(t *testing.T) {
	random := rand.New(rand.NewPCG(55, 2))
	for range 500 {
		var last uint64
		written := map[uint64]bool{}
		counts := make([]RunCounts, 2+random.IntN(2))
		for i := range counts {
			s := RunCounts{SplitAcrossLogs: true}
			for range random.IntN(5) {
				if skip := random.Uint64N(6); skip > 0 {
					s.SkippedRanges, s.Unseen, s.LastSeq = s.SkippedRanges.With(s.LastSeq+1, s.LastSeq+skip), s.Unseen+skip, s.LastSeq+skip
				}
				for range random.IntN(8) {
					s.LastSeq++
					written[s.LastSeq] = true
				}
			}
			counts[i], last = s, max(last, s.LastSeq)
		}
		if got, want := SummarizeRun(counts...).Unseen, last-uint64(len(written)); got != want {
			t.Fatalf("%d unseen, want %d: %+v", got, want, counts)
		}
	}
}

func TestSpansDropOldestBeyondLimit(t *testing.T) {
	var s SeqRanges
	for n := range uint64(100) {
		s = s.With(10*n+1, 10*n+5)
	}
	if len(strings.Fields(string(s))) != maxSeqRanges || !strings.HasSuffix(string(s), " 991-995") {
		t.Error(s)
	}
}
