package logdir

import (
	"errors"
	"fmt"
	"runtime"
	"slices"
	"testing"
	"time"
)

// TestForgottenRuns: a full table loses runs that have ended and those that are outnumbered, and never one that may be alive.
func TestForgottenRuns(t *testing.T) {
	var forgotten []string
	s := newStage(t, Options{maxRuns: 3, Forgotten: func(id string, _ Run) { forgotten = append(forgotten, id) }})
	commit := func(id string, r Run) {
		t.Helper()
		r.Last = 1
		s.must(errors.Join(s.Commit(Commit{Runs: []RunState{{id, r}}}), s.syncAll(), s.renewJournal()))
		s.now = s.now.Add(time.Hour)
	}
	commit("silent", Run{Subject: "logs.x.0"})
	s.now = s.now.Add(2 * aliveFor)
	commit("ended", Run{Subject: "logs.x.1", Ended: true})
	for n := range 4 {
		commit(fmt.Sprint("alive", n), Run{Subject: fmt.Sprint("logs.x.a", n)})
	}
	if !slices.Equal(forgotten, []string{"ended", "silent"}) {
		t.Error(forgotten)
	}
	// One worker that is started again and again does not fill the table.
	for n := range perSubject + 2 {
		commit(fmt.Sprint("again", n), Run{Subject: "logs.x.again"})
	}
	s.must(errors.Join(s.syncAll(), s.renewJournal()))
	if want := []string{"ended", "silent", "again0", "again1"}; !slices.Equal(forgotten, want) || s.Runs()["alive0"].Last != 1 {
		t.Error(forgotten)
	}
}

// TestFullRunTable: when the table is full, a commit with a new run is no more work than before.
func TestFullRunTable(t *testing.T) {
	const full, more = 10_000, 200
	s := newStage(t, Options{FS: newDisk().mount(), maxRuns: full})
	var all Commit
	for n := range full {
		all.Runs = append(all.Runs, RunState{fmt.Sprint("old", n), Run{Subject: fmt.Sprint("logs.x.w", n), Last: 1}})
	}
	s.must(s.Commit(all))
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for n := range more {
		s.must(s.Commit(Commit{Runs: []RunState{{fmt.Sprint("new", n), Run{Subject: "logs.x.new", Last: 1}}}}))
	}
	runtime.ReadMemStats(&after)
	// Looking through the table takes a megabyte.
	if each := (after.TotalAlloc - before.TotalAlloc) / more; each > 100_000 {
		t.Errorf("a commit takes %d bytes of memory", each)
	}
}
