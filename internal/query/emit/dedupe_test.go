package emit

import (
	"fmt"
	"testing"
)

func TestSeenSetRemembersRecentRunsWithinItsLimit(t *testing.T) {
	const limit = 100
	s := NewSeenSet(limit)
	add := func(run, seq int) bool {
		return s.Add(fmt.Appendf(nil, `{"msg":"x","app":"etl","worker":"w","run":"R%09d","seq":%d}`, run, seq))
	}
	for run := 1; run < 10*limit; run++ {
		if !add(run, 1) || !add(0, run) {
			t.Fatalf("run %d: a new record counts as seen", run)
		}
		if add(0, run) || add(max(1, run-limit/3), 1) {
			t.Fatalf("run %d: a recent record counts as new", run)
		}
	}
	if n := len(s.bitmaps) + len(s.older); n > 2*limit {
		t.Errorf("got %d bitmaps, want at most %d", n, 2*limit)
	}
}
