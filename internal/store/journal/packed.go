package journal

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Each start reads and rewrites the run table, and a directory used by cron jobs accumulates thousands of runs. They cannot
// be forgotten early: the buffer file of a closed run can reappear with all its records, after a power cut or when a drain
// is killed before it removes the file. So old runs that closed with nothing missing are packed into one string, which a
// start only has to copy.

const (
	// packThreshold is how many packable runs the table may hold. Packing leaves the newest packThreshold/2 of them.
	packThreshold = 400
	// maxPacked is how many packed runs are kept. Runs seen within resendWindow are kept even beyond that.
	maxPacked    = 25_000
	resendWindow = 10 * time.Minute
)

// PackedRuns holds runs as "id,last,seen,subject", sorted by id and separated by spaces. Their counts are in
// verdict.History.Evicted, so a version that ignores PackedRuns still has the right totals. A run is either here or in the
// table. An entry that names a packed run unpacks it, and the entry's VerdictHistory must subtract it from Evicted.
type PackedRuns string

// Run returns a run, if it is packed.
func (p PackedRuns) Run(id string) (Run, bool) {
	from, to := p.find(id)
	if from == to {
		return Run{}, false
	}
	return parsePacked(string(p[from:to])).Run, true
}

// Without returns p without the given run.
func (p PackedRuns) Without(id string) PackedRuns {
	switch from, to := p.find(id); {
	case from == to:
		return p
	case from == 0:
		return p[min(to+1, len(p)):]
	default:
		return p[:from-1] + p[to:]
	}
}

// find returns the byte range of a run, by binary search. The range is empty if the run is not packed.
func (p PackedRuns) find(id string) (from, to int) {
	text := string(p)
	for low, high := 0, len(text); low < high; {
		from = strings.LastIndexByte(text[:(low+high)/2], ' ') + 1
		item, _, _ := strings.Cut(text[from:], " ")
		switch name, _, _ := strings.Cut(item, ","); {
		case name == id:
			return from, from + len(item)
		case name < id:
			low = from + len(item) + 1
		default:
			high = from - 1
		}
	}
	return 0, 0
}

func (p PackedRuns) all() iter.Seq[RunWithID] {
	return func(yield func(RunWithID) bool) {
		for item := range strings.SplitSeq(string(p), " ") {
			if item != "" && !yield(parsePacked(item)) {
				return
			}
		}
	}
}

func parsePacked(item string) RunWithID {
	id, item, _ := strings.Cut(item, ",")
	last, item, _ := strings.Cut(item, ",")
	seen, subject, _ := strings.Cut(item, ",")
	r := RunWithID{ID: id, Run: Run{Subject: subject, Ended: true}}
	r.LastSeq, _ = strconv.ParseUint(last, 10, 64) // both numbers are protected by the line's checksum
	r.LastSeen, _ = strconv.ParseInt(seen, 10, 64)
	return r
}

// packable reports whether a run can be packed without losing information.
func (r Run) packable() bool {
	return r == Run{Subject: r.Subject, LastSeq: r.LastSeq, LastSeen: r.LastSeen, Ended: true} &&
		r.Subject != "" && !strings.Contains(r.Subject, " ")
}

// Run returns a run from the table or from PackedRuns, or the zero Run if it is unknown.
func (s *State) Run(id string) Run {
	r, ok := s.Runs[id]
	if !ok {
		r, _ = s.PackedRuns.Run(id)
	}
	return r
}

// PackRuns moves old runs from a large table into PackedRuns, except those for which keep returns true.
func (s *State) PackRuns(now time.Time, keep func(run string) bool) {
	if len(s.Runs) <= packThreshold {
		return
	}
	var runs []RunWithID
	for id, r := range s.Runs {
		if r.packable() && s.RolledBackSeqs[id] == 0 && !keep(id) {
			runs = append(runs, RunWithID{id, r})
		}
	}
	if len(runs) <= packThreshold {
		return
	}
	oldestFirst := func(a, b RunWithID) int { return cmp.Compare(a.LastSeen, b.LastSeen) }
	slices.SortFunc(runs, oldestFirst)
	runs = runs[:len(runs)-packThreshold/2]
	for _, r := range runs {
		delete(s.Runs, r.ID)
		s.VerdictHistory.Evicted.Runs++
		s.VerdictHistory.Evicted.Logged += r.LastSeq
	}

	runs = slices.AppendSeq(runs, s.PackedRuns.all())
	slices.SortFunc(runs, oldestFirst)
	for len(runs) > maxPacked && runs[0].LastSeen < now.Add(-resendWindow).Unix() {
		runs = runs[1:]
	}
	slices.SortFunc(runs, func(a, b RunWithID) int { return cmp.Compare(a.ID, b.ID) })
	var text []byte
	for _, r := range runs {
		text = fmt.Appendf(text, " %s,%d,%d,%s", r.ID, r.LastSeq, r.LastSeen, r.Subject)
	}
	s.PackedRuns = PackedRuns(text[1:])
}

// UnpackRuns returns all packed runs to the table.
func (s *State) UnpackRuns() {
	for r := range s.PackedRuns.all() {
		s.Runs[r.ID] = r.Run
		s.VerdictHistory.Evicted.Runs--
		s.VerdictHistory.Evicted.Logged -= r.LastSeq
	}
	s.PackedRuns = ""
}
