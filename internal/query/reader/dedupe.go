package reader

import "github.com/logbraid/logbraid/internal/format/jsonline"

// seenSet is a set of records, with one bit per run and seq. It does not rely on their order, since a run can be spread over
// several logs.
type seenSet struct {
	bitmaps, older map[bitmapKey]*seqBitmap
	limit          int // at this many bitmaps, older is discarded and bitmaps replaces it; 0 for no limit

	trailer jsonline.TrailerScanner
	key     bitmapKey
	last    *seqBitmap // the bitmap of key, cached
}

type (
	seqBitmap [bitmapSeqs / 64]uint64
	bitmapKey struct {
		run   string
		index uint64
	}
)

const (
	bitmapSeqs = 1024
	// maxTrackedRuns bounds a follower's memory. It exceeds the number of runs that write at the same time.
	maxTrackedRuns = 100_000
)

func newSeenSet(limit int) *seenSet {
	return &seenSet{bitmaps: map[bitmapKey]*seqBitmap{}, limit: limit}
}

// add adds a line to the set and reports whether it is new. A nil set treats every line as new.
func (s *seenSet) add(line []byte) bool {
	if s == nil || !s.trailer.Scan(line) {
		return true
	}
	if index := s.trailer.Seq / bitmapSeqs; s.last == nil || index != s.key.index || string(s.trailer.Run) != s.key.run {
		s.key = bitmapKey{string(s.trailer.Run), index}
		s.last = s.bitmap(s.key)
	}
	word, bit := &s.last[s.trailer.Seq%bitmapSeqs/64], uint64(1)<<(s.trailer.Seq%64)
	isNew := *word&bit == 0
	*word |= bit
	return isNew
}

func (s *seenSet) bitmap(key bitmapKey) *seqBitmap {
	b := s.bitmaps[key]
	if b != nil {
		return b
	}
	b = s.older[key]
	if b == nil {
		b = new(seqBitmap)
	}
	if s.limit > 0 && len(s.bitmaps) >= s.limit {
		s.bitmaps, s.older = map[bitmapKey]*seqBitmap{}, s.bitmaps
	}
	s.bitmaps[key] = b
	return b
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
