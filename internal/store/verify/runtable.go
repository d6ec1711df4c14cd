package verify

import (
	"math"
	"slices"

	"github.com/logbraid/logbraid/pkg/record"
)

// A runTable holds the seqs of all runs. Nearly every run is gapless, and needs only a piece for each of its files. A run gets
// a runState once it has a gap or a repetition within a file, or a report of missing records.
// A run with gaps, duplicates or drops takes about 500 bytes more than a gapless one. Reports write each row as they
// compute it, and so need no further memory. When a log is verified by URL, the page and the reader each hold a table.
type runTable struct {
	names    nameIndex
	newest   blockList[uint32] // by run: its newest piece, or noPiece
	pieces   blockList[piece]
	detailed map[runNumber]*runState // these have no pieces

	pieceCount int // of the runs that are not detailed
}

// A piece is all lines of a run in one file: the seqs from first to last, in order.
type piece struct {
	first, last, file uint32
	previous          uint32 // the run's piece before this one, or noPiece
}

const (
	noPiece = math.MaxUint32
	// severalWorkers is the worker of a run whose lines have different names: the collector's run for foreign records.
	severalWorkers = "(several)"
)

func newRunTable() *runTable {
	return &runTable{names: newNameIndex(), detailed: map[runNumber]*runState{}}
}

// numberOf returns the number of a run, adding the run if necessary.
func (t *runTable) numberOf(name record.Identity) runNumber {
	n, found := t.names.find(name.Run)
	if !found {
		t.newest.add(noPiece)
		return t.names.add(name)
	}
	if known := t.names.name(n); known != name && known.Worker != severalWorkers {
		known.Worker = severalWorkers
		t.names.rename(n, known)
	}
	return n
}

// addLine is [runState.add] for a run in the table.
func (t *runTable) addLine(n runNumber, file int, seq uint64) int {
	before := t.pieceCount
	if t.tryAdd(n, segment{span: span{seq, seq, 1}, file: file}) {
		return t.pieceCount - before
	}
	return t.detail(n).add(file, seq)
}

// tryAdd adds a segment to a run's pieces, if they can express it.
func (t *runTable) tryAdd(n runNumber, s segment) bool {
	fits := s.first > 0 && s.first <= s.last && s.last <= math.MaxUint32
	if !fits || s.outOfOrder || s.missingSeqCount() != 0 {
		return false
	}
	newest := t.newest.at(n)
	if *newest == noPiece {
		if t.detailed[n] != nil {
			return false
		}
	} else if p := t.pieces.at(*newest); int(p.file) == s.file {
		continues := s.first == uint64(p.last)+1
		if continues {
			p.last = uint32(s.last)
		}
		return continues
	}
	*newest = t.pieces.add(piece{uint32(s.first), uint32(s.last), uint32(s.file), *newest})
	t.pieceCount++
	return true
}

// detail returns a run's state for the caller to change.
func (t *runTable) detail(n runNumber) *runState {
	r := t.detailed[n]
	if r == nil {
		r = new(t.state(n))
		t.detailed[n] = r
		t.pieceCount -= len(r.segments)
		*t.newest.at(n) = noPiece
	}
	return r
}

// state returns a copy of a run's state. Only its segments may be shared.
func (t *runTable) state(n runNumber) (r runState) {
	if detailed := t.detailed[n]; detailed != nil {
		r = *detailed
		r.dropped, r.lost = slices.Clone(r.dropped), slices.Clone(r.lost)
	} else {
		for i := *t.newest.at(n); i != noPiece; i = t.pieces.at(i).previous {
			p := t.pieces.at(i)
			s := span{uint64(p.first), uint64(p.last), uint64(p.last-p.first) + 1}
			if r.segments == nil {
				r.highest = s.last
			}
			r.segments = append(r.segments, segment{span: s, file: int(p.file)})
			r.Count += s.count
		}
		slices.Reverse(r.segments)
	}
	name := t.names.name(n)
	r.App, r.Worker, r.Run = name.App, name.Worker, name.Run
	return r
}

// merge adds what other files hold of a run. They are numbered from firstFile.
func (t *runTable) merge(more runState, firstFile int) {
	n := t.numberOf(record.Identity{App: more.App, Worker: more.Worker, Run: more.Run})
	for _, s := range more.segments {
		s.file += firstFile
		if t.tryAdd(n, s) {
			more.Count -= s.count
		} else {
			r := t.detail(n)
			r.segments = append(r.segments, s)
		}
	}
	if more.Count > 0 || len(more.dropped)+len(more.lost) > 0 {
		r := t.detail(n)
		r.Count += more.Count
		r.outOfOrder += more.outOfOrder
		r.dropped = append(r.dropped, more.dropped...)
		r.lost = append(r.lost, more.lost...)
	}
}

// shrink is [runState.shrink] for all runs.
func (t *runTable) shrink() int {
	spans := t.pieceCount
	for _, r := range t.detailed {
		spans += r.shrink()
	}
	return spans
}
