package journal

import (
	"fmt"
	"testing"
	"time"
)

func TestWhichRunsAreSpared(t *testing.T) {
	const day = 24 * time.Hour
	closed, vanished, open := Run{Subject: "w", Ended: true}, Run{Subject: "w", Vanished: true}, Run{Subject: "w"}
	other := Run{Subject: "other", Vanished: true}
	silent := Run{Subject: "w", Silent: true}
	now := time.Now()
	for _, c := range []struct {
		id         string
		run        Run
		age        time.Duration
		newer      Run
		newerCount int
		kept       bool
	}{
		{"among the newest", closed, 400 * day, other, 9, true},
		{"not among them", closed, 400 * day, other, 10, false},
		{"just closed", closed, 10 * time.Minute, closed, 99, true},
		{"closed earlier", closed, 11 * time.Minute, closed, 99, false},
		{"closed in a loop", closed, time.Minute, closed, 100, false},
		{"silent", vanished, 30 * day, vanished, 99, true},
		{"silent before closed ones", vanished, 30 * day, closed, 200, true},
		{"silent for too long", vanished, 31 * day, other, 10, false},
		{"crash loop", vanished, time.Minute, vanished, 100, false},
		{"idle", open, 400 * day, open, 200, true},
		{"idle beside a crash loop", open, 400 * day, vanished, maxActivePerWorker, true},
		{"flood", open, time.Second, open, maxActivePerWorker, false},
		{"timed out", open, 400 * day, other, 10, false},
		{"rolled back", closed, 400 * day, closed, 200, true},
		{"job", closed, 400 * day, closed, 39, true},
		{"job", closed, 400 * day, closed, 40, false},
		{"rebuilt", Run{}, 400 * day, closed, 200, true},
		{"rebuilt among many", Run{}, 400 * day, Run{}, 10, false},
		{"split", silent, 400 * day, other, 200, true},
		{"split", silent, 400 * day, silent, 10, false},
		{"split", vanished, 400 * day, other, 10, false},
		{"not split", silent, 400 * day, other, 10, false},
		{"next year", closed, -400 * day, closed, 200, true},
	} {
		s := NewState()
		s.SplitAcrossLogs = c.id == "split"
		s.RolledBackSeqs["rolled back"] = 9
		c.run.LastSeen, c.newer.LastSeen = now.Add(-c.age).Unix(), now.Unix()
		s.Runs[c.id] = c.run
		for i := range c.newerCount {
			s.Runs[fmt.Sprint(i)] = c.newer
			s.Runs[fmt.Sprint("future", i)] = Run{Subject: "w", Ended: true, LastSeen: now.Add(day).Unix()}
		}
		policy := compaction(10)
		policy.TimedOut = func(run string) bool { return run == "timed out" }
		if forgotten := s.runsToForget(now, policy); (len(forgotten) == 0) != c.kept || len(forgotten) > 1 {
			t.Errorf("%s, with %d newer: forgot %q, want kept = %v", c.id, c.newerCount, forgotten, c.kept)
		}
	}
}

func TestRunHashesAreBounded(t *testing.T) {
	ids := make([]string, maxRunHashes+1)
	for i := range ids {
		ids[i] = fmt.Sprint("R", i)
	}
	h := RunHashes{}.with(ids[:10]).with(ids[10:]).with([]string{"late"})
	if h.Len() != maxRunHashes {
		t.Errorf("got %d hashes, want %d", h.Len(), maxRunHashes)
	}
	for i, id := range ids {
		if want := i < maxRunHashes; h.Contains(id) != want {
			t.Fatalf("Contains(%q) = %v, want %v", id, !want, want)
		}
	}
}
