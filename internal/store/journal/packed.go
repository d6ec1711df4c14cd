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

// Each start reads and rewrites the table of runs, and a directory of cron jobs collects thousands. They cannot be
// forgotten early: the buffer file of a closed run comes back with all its records after a power cut, or when a drain is
// killed before it removes the file. So the old runs that closed with nothing missing become one string, which a start
// only copies.

const (
	// packAbove is how many such runs the table may have. Packing leaves the newer half.
	packAbove = 400
	// maxPacked is how many packed runs are remembered, apart from those of the last resendWithin.
	maxPacked    = 25_000
	resendWithin = 10 * time.Minute
)

// Packed holds runs as "id,last,seen,subject", sorted by id and separated by spaces. Their counts are in
// History.Evicted, so a version that does not know them still has the right totals. A run is either here or in the
// table: an entry that names it takes it out, and its History must do the same.
type Packed string

// Run returns a run, if it is packed.
func (p Packed) Run(id string) (Run, bool) {
	from, to := p.find(id)
	if from == to {
		return Run{}, false
	}
	return parsePacked(string(p[from:to])).Run, true
}

// Without returns the other runs.
func (p Packed) Without(id string) Packed {
	switch from, to := p.find(id); {
	case from == to:
		return p
	case from == 0:
		return p[min(to+1, len(p)):]
	default:
		return p[:from-1] + p[to:]
	}
}

// find returns where a run is, by binary search; an empty range if it is not there.
func (p Packed) find(id string) (from, to int) {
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

func (p Packed) all() iter.Seq[RunState] {
	return func(yield func(RunState) bool) {
		for item := range strings.SplitSeq(string(p), " ") {
			if item != "" && !yield(parsePacked(item)) {
				return
			}
		}
	}
}

func parsePacked(item string) RunState {
	id, item, _ := strings.Cut(item, ",")
	last, item, _ := strings.Cut(item, ",")
	seen, subject, _ := strings.Cut(item, ",")
	r := RunState{ID: id, Run: Run{Subject: subject, Ended: true}}
	r.Last, _ = strconv.ParseUint(last, 10, 64) // the line's checksum vouches for both
	r.Seen, _ = strconv.ParseInt(seen, 10, 64)
	return r
}

// packable reports whether Packed holds all that is known of a run.
func (r Run) packable() bool {
	return r == Run{Subject: r.Subject, Last: r.Last, Seen: r.Seen, Ended: true} && r.Subject != "" && !strings.Contains(r.Subject, " ")
}

// Run returns a run of the table or a packed one; the zero Run if it is not known.
func (s *State) Run(id string) Run {
	r, ok := s.Runs[id]
	if !ok {
		r, _ = s.Packed.Run(id)
	}
	return r
}

// Pack moves old runs out of a large table, except those that keep names.
func (s *State) Pack(now time.Time, keep func(run string) bool) {
	if len(s.Runs) <= packAbove {
		return
	}
	var runs []RunState
	for id, r := range s.Runs {
		if r.packable() && s.RolledBack[id] == 0 && !keep(id) {
			runs = append(runs, RunState{id, r})
		}
	}
	if len(runs) <= packAbove {
		return
	}
	oldestFirst := func(a, b RunState) int { return cmp.Compare(a.Seen, b.Seen) }
	slices.SortFunc(runs, oldestFirst)
	runs = runs[:len(runs)-packAbove/2]
	for _, r := range runs {
		delete(s.Runs, r.ID)
		s.History.Evicted.Runs++
		s.History.Evicted.Logged += r.Last
	}

	runs = slices.AppendSeq(runs, s.Packed.all())
	slices.SortFunc(runs, oldestFirst)
	for len(runs) > maxPacked && runs[0].Seen < now.Add(-resendWithin).Unix() {
		runs = runs[1:]
	}
	slices.SortFunc(runs, func(a, b RunState) int { return cmp.Compare(a.ID, b.ID) })
	var text []byte
	for _, r := range runs {
		text = fmt.Appendf(text, " %s,%d,%d,%s", r.ID, r.Last, r.Seen, r.Subject)
	}
	s.Packed = Packed(text[1:])
}

// Unpack returns all packed runs to the table.
func (s *State) Unpack() {
	for r := range s.Packed.all() {
		s.Runs[r.ID] = r.Run
		s.History.Evicted.Runs--
		s.History.Evicted.Logged -= r.Last
	}
	s.Packed = ""
}
