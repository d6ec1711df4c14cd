package emit

import (
	"hash/maphash"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/source"
)

// SeenSet is a set of records, with one bit per run and seq. It does not rely on their order, since a run can be spread over
// several logs.
//
// A bitmap's key is a 64-bit hash of its run, plus its index in the run. Two runs are more likely to draw the same ID than
// the same hash. An exported record is a duplicate only of an equal one, so it takes a bitmap of its own.
type SeenSet struct {
	bitmaps, older map[uint64]seqBitmap
	Limit          int // at this many bitmaps, older is discarded and bitmaps replaces it; 0 for no limit
	seed           maphash.Seed

	trailer jsonline.TrailerScanner
	key     uint64
	current seqBitmap // the bitmap of key; it is stored when the key changes
}

type seqBitmap [bitmapSeqs / 64]uint64

const (
	bitmapSeqs = 128
	// MaxTrackedRuns bounds a follower's set at 7 MB. It exceeds the number of runs that write at the same time.
	MaxTrackedRuns = 100_000
)

// NewSeenSet returns an empty set.
func NewSeenSet(limit int) *SeenSet {
	return &SeenSet{bitmaps: map[uint64]seqBitmap{}, Limit: limit, seed: maphash.MakeSeed()}
}

// Add adds a line to the set and reports whether it is new. A nil set treats every line as new.
func (s *SeenSet) Add(line []byte) bool { return s.addResult(&source.Result{Line: line}) }

// addResult is Add for a result, which may have a RunScope or be FromText.
func (s *SeenSet) addResult(f *source.Result) bool {
	if s == nil || !s.trailer.Scan(f.Line) {
		return true
	}
	word, bit := s.locate(f)
	isNew := *word&bit == 0
	*word |= bit
	return isNew
}

func (s *SeenSet) contains(f *source.Result) bool {
	if !s.trailer.Scan(f.Line) {
		return false
	}
	word, bit := s.locate(f)
	return *word&bit != 0
}

// locate returns the bit of a record, whose trailer is in s.trailer.
func (s *SeenSet) locate(f *source.Result) (word *uint64, bit uint64) {
	key := maphash.Bytes(s.seed, s.trailer.Run) + s.trailer.Seq/bitmapSeqs
	if f.IsExported(&s.trailer.Trailer) {
		key = maphash.Bytes(s.seed, f.Line)
	}
	if f.RunScope != "" {
		key += maphash.String(s.seed, f.RunScope)
	}
	if key != s.key {
		s.switchTo(key)
	}
	return &s.current[s.trailer.Seq%bitmapSeqs/64], 1 << (s.trailer.Seq % 64)
}

func (s *SeenSet) switchTo(key uint64) {
	s.bitmaps[s.key] = s.current
	b, recent := s.bitmaps[key]
	if !recent {
		b = s.older[key]
	}
	s.key, s.current = key, b
	if s.Limit > 0 && len(s.bitmaps) >= s.Limit {
		s.bitmaps, s.older = map[uint64]seqBitmap{}, s.bitmaps
	}
}

// WithDedupe wraps show so that it skips duplicate records.
func (s *SeenSet) WithDedupe(show func(source.Result) error) func(source.Result) error {
	return func(f source.Result) error {
		if !s.addResult(&f) {
			return nil
		}
		return show(f)
	}
}
