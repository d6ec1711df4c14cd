package wire

import (
	"bytes"
	"math/rand/v2"
	"testing"
)

// A full buffer asks for a seq again, and a dropped record skips one.
func TestLineEndFollowsAnySeqs(t *testing.T) {
	const trailer = `,"app":"etl","worker":"w1","run":"0000000000","seq":`
	end := NewLineEnd([]byte(trailer))
	random := rand.New(rand.NewPCG(1, 2))
	steps := []uint64{0, 1, 1, 1, 1, 1, 2, 11}
	for seq := uint64(1); seq < 20_000; seq += steps[random.IntN(len(steps))] {
		if got, want := end.For(seq), AppendSeqEnd([]byte(trailer), seq); !bytes.Equal(got, want) {
			t.Fatalf("got %q, want %q", got, want)
		}
	}
}
