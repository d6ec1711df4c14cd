package ring

import (
	"math/rand/v2"
	"testing"
)

// The checksums computed while appending equal those that isIntact computes from the file.
func TestChecksumCoversEntireLine(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	r := createIn(t, t.TempDir())
	defer func() { _ = r.Remove() }()
	for n := range 600 {
		body := make([]byte, n)
		for i := range body {
			body[i] = byte(random.Uint32())
		}
		r.dropped = random.Uint64() >> random.IntN(64) / 2
		seq := mustAppend(t, r, body)
		ordinal := r.get(counterHead)
		if !r.isIntact(r.segment, ordinal) {
			t.Fatalf("body of %d bytes, seq %d: not what the whole makes", n, seq)
		}
		s := r.slotOf(ordinal)
		r.data[s.off+random.Uint32N(s.len)] ^= 1
		if r.isIntact(r.segment, ordinal) {
			t.Fatalf("body of %d bytes, seq %d: a damaged line passes", n, seq)
		}
		r.Release(seq)
	}
}
