package journal

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/base/verdict"
)

// State is the result of applying a journal's entries in order.
type State struct {
	Runs       map[string]Run
	Packed     Packed
	Files      map[string]File   // by path
	Staged     map[string][]File // likewise
	RolledBack map[string]uint64
	Position   Position
	History    verdict.History
	Shared     bool
	Rebuilt    bool

	// The catalog, by path.
	Closed    map[string][]Generation
	Retired   map[string]uint64
	Forgotten bool
	Times     Times

	now time.Time // time of the last entry
}

// NewState returns the state of a new log.
func NewState() *State {
	return &State{
		Runs: map[string]Run{}, Files: map[string]File{}, Staged: map[string][]File{},
		Closed: map[string][]Generation{}, Retired: map[string]uint64{}, RolledBack: map[string]uint64{},
		Times: Times{Since: map[string]int64{}},
	}
}

// Apply updates the state with an entry.
func (s *State) Apply(e *Entry) {
	for _, r := range e.Runs {
		if r.Gone {
			delete(s.Runs, r.ID)
			continue
		}
		if r.Seen == 0 {
			r.Seen = e.Time.Unix()
		}
		if _, known := s.Runs[r.ID]; !known {
			s.Packed = s.Packed.Without(r.ID)
		}
		s.Runs[r.ID] = r.Run
		if r.Last >= s.RolledBack[r.ID] {
			delete(s.RolledBack, r.ID)
		}
	}
	s.Packed = cmp.Or(e.Packed, s.Packed)
	for id, last := range e.RolledBack {
		s.RolledBack[id] = last
		if last == 0 {
			delete(s.RolledBack, id)
		}
	}
	if !e.Time.IsZero() {
		s.now = e.Time
	}
	if t := e.Times; t != nil {
		s.Times.Latest, s.Times.Expired = t.Latest, t.Expired
		maps.Copy(s.Times.Since, t.Since)
	}
	s.applyFiles(e)
	if e.Position != nil {
		s.Position = *e.Position
	}
	if e.History != nil {
		s.History = *e.History
	}
	s.Shared, s.Rebuilt = s.Shared || e.Shared, s.Rebuilt || e.Rebuilt
}

// MarkRunsUncertain marks every run as possibly further along than the table shows.
func (s *State) MarkRunsUncertain() {
	s.Unpack()
	for id, r := range s.Runs {
		r.Rebuilt = true
		s.Runs[id] = r
	}
}

// Entry returns the whole state as a single entry.
func (s *State) Entry() *Entry {
	e := &Entry{Packed: s.Packed, Shared: s.Shared, Rebuilt: s.Rebuilt, RolledBack: s.RolledBack}
	if !reflect.ValueOf(s.History).IsZero() {
		e.History = &s.History
	}
	if s.Position != (Position{}) {
		e.Position = &s.Position
	}
	for _, id := range slices.Sorted(maps.Keys(s.Runs)) {
		e.Runs = append(e.Runs, RunState{id, s.Runs[id]})
	}
	s.stateFiles(e)
	if s.Times.Latest > 0 {
		e.Times = &s.Times
	}
	return e
}
