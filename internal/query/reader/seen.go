package reader

import "github.com/logbraid/logbraid/internal/format/jsonline"

// seen is a set of records, with one bit per run and seq. It does not rely on their order, since a run can be spread over
// several logs.
type seen struct {
	blocks, older map[blockKey]*block
	limit         int // at this many blocks, older is discarded and blocks replaces it; 0 for no limit

	tail jsonline.TailScanner
	key  blockKey
	last *block // the block of key, cached
}

type (
	block    [blockSeqs / 64]uint64
	blockKey struct {
		run   string
		index uint64
	}
)

const (
	blockSeqs = 1024
	// maxFollowed bounds a follower's memory. It exceeds the number of runs that write at the same time.
	maxFollowed = 100_000
)

func newSeen(limit int) *seen { return &seen{blocks: map[blockKey]*block{}, limit: limit} }

// add adds a line to the set and reports whether it is new. A nil set treats every line as new.
func (s *seen) add(line []byte) bool {
	if s == nil || !s.tail.Scan(line) {
		return true
	}
	if index := s.tail.Seq / blockSeqs; s.last == nil || index != s.key.index || string(s.tail.Run) != s.key.run {
		s.key = blockKey{string(s.tail.Run), index}
		s.last = s.block(s.key)
	}
	word, bit := &s.last[s.tail.Seq%blockSeqs/64], uint64(1)<<(s.tail.Seq%64)
	isNew := *word&bit == 0
	*word |= bit
	return isNew
}

func (s *seen) block(key blockKey) *block {
	b := s.blocks[key]
	if b != nil {
		return b
	}
	b = s.older[key]
	if b == nil {
		b = new(block)
	}
	if s.limit > 0 && len(s.blocks) >= s.limit {
		s.blocks, s.older = map[blockKey]*block{}, s.blocks
	}
	s.blocks[key] = b
	return b
}

// once wraps show so that it skips duplicate records.
func (s *seen) once(show func(Found) error) func(Found) error {
	return func(f Found) error {
		if !s.add(f.Line) {
			return nil
		}
		return show(f)
	}
}
