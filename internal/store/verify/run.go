package verify

import (
	"cmp"
	"slices"
)

// A span counts the seqs of one kind from first to last, inclusive: those that are present, missing, or reported as dropped
// or lost.
type span struct{ first, last, count uint64 }

func rangeLen(first, last uint64) uint64 {
	if last < first {
		return 0
	}
	return last - first + 1
}

func byFirst(a, b span) int { return cmp.Compare(a.first, b.first) }

// A segment is a sequence of consecutive lines of a run in one file.
type segment struct {
	span
	file       int
	outOfOrder bool // it follows a line with the same or a higher seq
}

// A runState collects the lines of one life of a publisher.
type runState struct {
	RunReport    // the row of the report; the method report fills in the totals
	segments     []segment
	highest      uint64 // highest seq in the current file
	outOfOrder   uint64 // out-of-order lines whose segments shrink has discarded
	dropped      []span // reported by the publisher
	lost         []span // reported by the collector
	committedSeq uint64 // the last seq according to the journal
	gapCount     uint64 // number of gaps
}

// add adds the run's next line, and returns the number of new segments, 0 or 1.
func (r *runState) add(file int, seq uint64) int {
	r.Count++
	var last *segment
	if n := len(r.segments); n > 0 && r.segments[n-1].file == file {
		last = &r.segments[n-1]
	} else {
		r.highest = 0
	}
	outOfOrder := seq <= r.highest
	r.highest = max(r.highest, seq)
	if last != nil && seq == last.last+1 && outOfOrder == last.outOfOrder {
		last.last = seq
		last.count++
		return 0
	}
	r.segments = append(r.segments, segment{span{seq, seq, 1}, file, outOfOrder})
	return 1
}

// shrink merges the segments of each file in pairs, and returns how many spans are left. The number of seqs missing between
// merged segments is still known, but not their position. Out-of-order lines are only counted.
func (r *runState) shrink() int {
	kept := r.segments[:0]
	joined := false // whether the last kept segment is already a merged pair
	for _, p := range r.segments {
		n := len(kept) - 1
		switch {
		case p.outOfOrder:
			r.outOfOrder += p.count
		case n >= 0 && kept[n].file == p.file && !joined:
			kept[n].span = span{kept[n].first, p.last, kept[n].count + p.count}
			joined = true
		default:
			kept = append(kept, p)
			joined = false
		}
	}
	r.segments = kept
	r.dropped, r.lost = mergePairs(r.dropped), mergePairs(r.lost)
	return len(r.segments) + len(r.dropped) + len(r.lost)
}

// mergePairs merges spans in pairs.
func mergePairs(list []span) []span {
	slices.SortFunc(list, byFirst)
	kept := list[:0]
	for pair := range slices.Chunk(list, 2) {
		s := pair[0]
		if len(pair) > 1 {
			s = span{s.first, max(s.last, pair[1].last), addSat(s.count, pair[1].count)}
		}
		kept = append(kept, s)
	}
	return kept
}

// report computes the run's totals.
func (r *runState) report(o Options, sources []source) RunReport {
	all := r.countRepeats(sources)
	if len(all) > 0 {
		r.First, r.Last = all[0].first, all[len(all)-1].last
	}
	if !o.Filtered {
		r.findMissing(all, o.Partial)
	}
	return r.RunReport
}

// countRepeats counts the duplicates, copies and lines out of order. It returns the seqs that are present.
func (r *runState) countRepeats(sources []source) []span {
	if len(r.segments) == 1 && r.segments[0].count == r.Count && !r.segments[0].outOfOrder {
		return []span{r.segments[0].span}
	}
	sets, inOrder := map[string][]span{}, map[string][]span{}
	logs := map[string][]span{} // a span for each file, by log, since a run may alternate between collectors
	for i, p := range r.segments {
		s := &sources[p.file]
		set := s.logPath
		if s.standalone {
			set = ""
		}
		sets[set] = append(sets[set], p.span)
		if !p.outOfOrder {
			inOrder[set] = append(inOrder[set], p.span)
		}
		if i == 0 || p.file != r.segments[i-1].file {
			logs[s.logPath] = append(logs[s.logPath], p.span)
		}
		f := &logs[s.logPath][len(logs[s.logPath])-1]
		f.first, f.last = min(f.first, p.first), max(f.last, p.last)
	}
	var all []span
	r.Duplicates, r.OutOfOrder = r.Count-r.outOfOrder, r.outOfOrder
	for set, spans := range sets {
		spans, present := union(spans)
		_, ordered := union(inOrder[set])
		all = append(all, spans...)
		r.Duplicates -= present
		r.OutOfOrder += present - ordered
	}
	if r.Duplicates == 0 { // with duplicates, an overlap proves nothing about the order of the files
		for _, files := range logs {
			r.OutOfOrder += countOverlaps(files)
		}
	}
	all, present := union(all)
	r.Copies = r.Count - r.outOfOrder - r.Duplicates - present
	r.Count -= r.Copies
	return all
}

// findMissing counts the run's missing seqs, given the spans that are present. A partial log need not begin with seq 1.
func (r *runState) findMissing(present []span, partial bool) {
	var gaps []span
	gap := func(first, last, count uint64) {
		if count > 0 {
			gaps = append(gaps, span{first, last, count})
			r.Missing += count
		}
	}
	if r.First > 1 && !partial {
		gap(1, r.First-1, r.First-1)
	}
	for i, s := range present {
		if i > 0 {
			before := present[i-1].last
			gap(before+1, s.first-1, s.first-before-1)
		}
		gap(s.first, s.last, rangeLen(s.first, s.last)-s.count)
	}
	r.Dropped = countDropped(gaps, r.dropped)
	end := r.Last
	if r.committedSeq > end && (end > 0 || !partial) {
		r.LostAtEnd = r.committedSeq - end
		gap(end+1, r.committedSeq, r.LostAtEnd)
		end = r.committedSeq
	}

	// A loss before the last line is already a gap, whether it was reported or not.
	slices.SortFunc(r.lost, byFirst)
	for _, t := range r.lost {
		if t.last > end {
			first := max(t.first, end+1)
			count := min(t.count, rangeLen(first, t.last)) // drops may lie between
			r.LostAtEnd += count
			gap(first, t.last, count)
			end = t.last
		}
	}
	r.Lost = r.Missing - r.Dropped
	r.gapCount = uint64(len(gaps))
	for _, g := range gaps[:min(len(gaps), maxGapsListed)] {
		r.Gaps = append(r.Gaps, Range{g.first, g.last})
	}
}

// union merges spans into sorted, disjoint ones, and returns how many seqs they hold. If a span has seqs missing at unknown
// positions, another span that lies within it is assumed to repeat the same seqs.
func union(list []span) (joined []span, present uint64) {
	slices.SortFunc(list, byFirst)
	for _, s := range list {
		n := len(joined)
		if n == 0 || !joined[n-1].mergesWith(s) {
			joined = append(joined, s)
			continue
		}
		last := &joined[n-1]
		if s.last > last.last {
			last.count += min(s.count, s.last-last.last)
			last.last = s.last
		}
	}
	for _, s := range joined {
		present += s.count
	}
	return joined, present
}

// mergesWith reports whether union merges s with next, which does not begin before it. Overlapping spans always merge, and
// adjacent ones only if neither has holes.
func (s span) mergesWith(next span) bool {
	if next.first > s.last+1 {
		return false
	}
	return next.first <= s.last || s.missingSeqCount() == 0 && next.missingSeqCount() == 0
}

// missingSeqCount returns how many seqs of a span are missing.
func (s span) missingSeqCount() uint64 { return rangeLen(s.first, s.last) - s.count }

// countOverlaps returns how many files begin before another has ended: each may be in order, but
// together they are not.
func countOverlaps(files []span) (n uint64) {
	slices.SortFunc(files, byFirst)
	var end uint64
	for _, f := range files {
		if f.first < end {
			n++
		}
		end = max(end, f.last)
	}
	return n
}

// countDropped returns how many of the seqs in the gaps are reported as dropped.
func countDropped(gaps, dropped []span) (n uint64) {
	slices.SortFunc(dropped, byFirst)
	for _, gap := range gaps {
		for len(dropped) > 0 && (dropped[0].last < gap.first || dropped[0].count == 0) {
			dropped = dropped[1:]
		}
		left := gap.count
		for i := 0; i < len(dropped) && dropped[i].first <= gap.last; i++ {
			d := &dropped[i]
			matched := min(left, d.count, rangeLen(max(gap.first, d.first), min(gap.last, d.last)))
			d.count -= matched
			left -= matched
			n += matched
		}
	}
	return n
}
