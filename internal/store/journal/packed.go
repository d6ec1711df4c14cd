package journal

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"
)

// A closed run cannot be forgotten early: its buffer file can reappear with all its records, after a power cut or when a drain
// is killed before it removes the file. Most runs close with nothing missing, and those are packed into one string. A start only
// has to copy it, the garbage collector does not scan it, and goroutines share it without a lock.

// PackedRuns holds runs as "id,last,seen,subject", sorted by id and separated by spaces. Their counts are in
// verdict.History.Evicted, so a version that ignores PackedRuns still has the right totals. A run is either here or in
// State.Runs. An entry that names a packed run unpacks it, and the entry's VerdictHistory must subtract it from Evicted.
//
// In a log that is split, every packed run counts as Uncertain.
// A packed run takes about 50 bytes of memory, and any other about 1 kB.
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

// Len counts the runs.
func (p PackedRuns) Len() int {
	if p == "" {
		return 0
	}
	return strings.Count(string(p), " ") + 1
}

// All returns the runs in the order of their IDs.
func (p PackedRuns) All() iter.Seq[RunWithID] {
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
	r := RunWithID{ID: id, Subject: subject, Ended: true}
	r.LastSeq, _ = strconv.ParseUint(last, 10, 64) // both numbers are protected by the line's checksum
	r.LastSeen, _ = strconv.ParseInt(seen, 10, 64)
	return r
}

func formatPacked(id string, r Run) string {
	return fmt.Sprintf("%s,%d,%d,%s", id, r.LastSeq, r.LastSeen, r.Subject)
}

func packedID(item string) string {
	id, _, _ := strings.Cut(item, ",")
	return id
}

// merge returns p with more items, and without the runs that have the removed IDs. It sorts both slices.
func (p PackedRuns) merge(added, removed []string) PackedRuns {
	slices.SortFunc(added, func(a, b string) int { return cmp.Compare(packedID(a), packedID(b)) })
	slices.Sort(removed)
	items := make([]string, 0, p.Len()+len(added))
	for item := range strings.SplitSeq(string(p), " ") {
		id := packedID(item)
		for len(added) > 0 && packedID(added[0]) < id {
			items = append(items, added[0])
			added = added[1:]
		}
		if _, isRemoved := slices.BinarySearch(removed, id); !isRemoved && item != "" {
			items = append(items, item)
		}
	}
	return PackedRuns(strings.Join(append(items, added...), " "))
}

// isPackable reports whether a run can be packed without losing information.
func (s *State) isPackable(r Run) bool {
	r.Uncertain = r.Uncertain && !s.SplitAcrossLogs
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

// UnpackRuns returns all packed runs to the table.
func (s *State) UnpackRuns() {
	for r := range s.PackedRuns.All() {
		s.Runs[r.ID] = r.Run
		s.VerdictHistory.Evicted.Runs--
		s.VerdictHistory.Evicted.Logged -= r.LastSeq
	}
	s.PackedRuns = ""
}
