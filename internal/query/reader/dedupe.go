package reader

import (
	"hash/maphash"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// seenSet is a set of records, with one bit per run and seq. It does not rely on their order, since a run can be spread over
// several logs.
//
// A bitmap's key is a 64-bit hash of its run, plus its index in the run. Two runs are more likely to draw the same ID than
// the same hash.
type seenSet struct {
	bitmaps, older map[uint64]seqBitmap
	limit          int // at this many bitmaps, older is discarded and bitmaps replaces it; 0 for no limit
	seed           maphash.Seed

	trailer jsonline.TrailerScanner
	key     uint64
	current seqBitmap // the bitmap of key; it is stored when the key changes
}

type seqBitmap [bitmapSeqs / 64]uint64

const (
	bitmapSeqs = 128
	// maxTrackedRuns bounds a follower's set at 7 MB. It exceeds the number of runs that write at the same time.
	maxTrackedRuns = 100_000
)

func newSeenSet(limit int) *seenSet {
	return &seenSet{bitmaps: map[uint64]seqBitmap{}, limit: limit, seed: maphash.MakeSeed()}
}

// add adds a line to the set and reports whether it is new. A nil set treats every line as new.
func (s *seenSet) add(line []byte) bool {
	if s == nil || !s.trailer.Scan(line) {
		return true
	}
	if key := maphash.Bytes(s.seed, s.trailer.Run) + s.trailer.Seq/bitmapSeqs; key != s.key {
		s.switchTo(key)
	}
	word, bit := &s.current[s.trailer.Seq%bitmapSeqs/64], uint64(1)<<(s.trailer.Seq%64)
	isNew := *word&bit == 0
	*word |= bit
	return isNew
}

func (s *seenSet) switchTo(key uint64) {
	s.bitmaps[s.key] = s.current
	b, recent := s.bitmaps[key]
	if !recent {
		b = s.older[key]
	}
	s.key, s.current = key, b
	if s.limit > 0 && len(s.bitmaps) >= s.limit {
		s.bitmaps, s.older = map[uint64]seqBitmap{}, s.bitmaps
	}
}

// withDedupe wraps show so that it skips duplicate records.
func (s *seenSet) withDedupe(show func(Result) error) func(Result) error {
	return func(f Result) error {
		if !s.add(f.Line) {
			return nil
		}
		return show(f)
	}
}
