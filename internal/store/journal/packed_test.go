package journal

import (
	"fmt"
	"maps"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/base/verdict"
)

func closedRuns(n int) *State {
	s := NewState()
	for i := range n {
		s.Runs[fmt.Sprint("R", i)] = Run{Subject: "logs.a,b.w", LastSeq: uint64(i + 1), Ended: true, LastSeen: int64(i + 1)}
	}
	return s
}

func compaction(maxRuns int) Compaction {
	return Compaction{MaxRuns: maxRuns, InRunningJob: func(run string) bool { return run == "job" }}
}

func TestPackingLosesNothing(t *testing.T) {
	s := closedRuns(packThreshold + 2)
	stay := map[string]Run{
		"open":    {Subject: "logs.a.w", LastSeq: 1},
		"dropped": {Subject: "logs.a.w", LastSeq: 2, Losses: verdict.Losses{Dropped: 1}, Ended: true},
		"doubted": {Subject: "logs.a.w", LastSeq: 1, Ended: true, Uncertain: true},
		"crashed": {Subject: "logs.a.w", LastSeq: 2, Ended: true, Gaps: "2-2"}, // a drainer has added the last record
		"kept":    {Subject: "logs.a.w", LastSeq: 1, Ended: true},
	}
	maps.Copy(s.Runs, stay)
	all := maps.Clone(s.Runs)
	c := compaction(MaxRuns)
	c.StaysUnpacked = func(run string) bool { return run == "kept" }
	s.CompactRuns(time.Now(), c)
	if len(s.Runs) != len(stay) || s.VerdictHistory.Evicted.Runs != packThreshold+2 {
		t.Fatalf("%d runs in the table, %+v", len(s.Runs), s.VerdictHistory.Evicted)
	}
	read := NewState()
	read.Apply(s.Snapshot())
	for id, want := range all {
		if _, packed := s.PackedRuns.Run(id); packed == (s.Runs[id] == want) {
			t.Errorf("%s: packed %v, in the table %+v", id, packed, s.Runs[id])
		}
		if got := read.Run(id); got.LastSeq != want.LastSeq || got.Subject != want.Subject || read.Run(id+"!") != (Run{}) {
			t.Errorf("%s: %+v, want %+v", id, got, want)
		}
	}
	if got := read.Run("crashed").Gaps; got != "2-2" {
		t.Errorf("got the gaps %q from the snapshot, want 2-2", got)
	}
	s.UnpackRuns()
	if !maps.Equal(s.Runs, all) || s.VerdictHistory.Evicted.Runs+s.VerdictHistory.Evicted.Logged != 0 {
		t.Errorf("%d runs of %d after unpacking, %+v", len(s.Runs), len(all), s.VerdictHistory.Evicted)
	}
}

func TestRemovingPackedRunKeepsOthers(t *testing.T) {
	const all PackedRuns = "A,1,1,s AB,1,1,s C,1,1,s"
	for id, want := range map[string]PackedRuns{"A": "AB,1,1,s C,1,1,s", "AB": "A,1,1,s C,1,1,s", "C": "A,1,1,s AB,1,1,s", "B": all, "": all} {
		if got := all.Without(id); got != want {
			t.Errorf("without %q: %q", id, got)
		}
	}
	if got := all.Without("C").Without("A").Without("AB").Without("A"); got != "" {
		t.Errorf("%q is left", got)
	}
}
