package remotelog

import "hash/maphash"

// maxUnmarked bounds the frames after a position that a replayFilter remembers. It exceeds the records of one commit.
const maxUnmarked = 256 << 10

// A replayFilter drops the frames that a page sends again, because they followed the position at which it resumes. It compares
// their content, since crash recovery may have reordered those records, and retention deleted some.
type replayFilter struct {
	seed     maphash.Seed
	unmarked []uint64       // the hashes of the frames since the last position
	expected map[uint64]int // how often each hash is yet to be dropped
}

func newReplayFilter() *replayFilter {
	return &replayFilter{seed: maphash.MakeSeed(), expected: map[uint64]int{}}
}

// isNew takes the next frame.
func (f *replayFilter) isNew(payload []byte) bool {
	hash := maphash.Bytes(f.seed, payload)
	if len(f.unmarked) < maxUnmarked {
		f.unmarked = append(f.unmarked, hash)
	}
	switch f.expected[hash] {
	case 0:
		return true
	case 1:
		delete(f.expected, hash)
	default:
		f.expected[hash]--
	}
	return false
}

// mark records that a position has arrived.
func (f *replayFilter) mark() { f.unmarked = f.unmarked[:0] }

// rewind prepares for an answer from the last position. It returns false if too many frames have followed that.
func (f *replayFilter) rewind() bool {
	if len(f.unmarked) == maxUnmarked {
		return false
	}
	for _, hash := range f.unmarked {
		f.expected[hash]++
	}
	f.mark()
	return true
}
