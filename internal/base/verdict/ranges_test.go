package verdict

import "testing"

func TestCoveringForgetsNoSeq(t *testing.T) {
	var s SeqRanges
	for first := uint64(10); first <= 1000; first += 10 {
		s = s.Covering(first, first+2)
	}
	covered := map[uint64]bool{}
	ranges := 0
	for first, last := range s.All {
		ranges++
		for seq := first; seq <= last; seq++ {
			covered[seq] = true
		}
	}
	for seq := uint64(10); seq <= 1000; seq += 10 {
		if !covered[seq] || !covered[seq+2] {
			t.Fatalf("%q lacks the range from %d", s, seq)
		}
	}
	if ranges != maxSeqRanges || covered[9] || covered[995] {
		t.Errorf("got %q, want %d ranges, of which the latest are exact", s, maxSeqRanges)
	}
}
