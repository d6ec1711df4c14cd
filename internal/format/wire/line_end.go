package wire

import "slices"

// A LineEnd makes what follows the body in each line of a run: the trailer and the seq. Consecutive seqs mostly differ in their last
// digit only, so it keeps the text. It is not safe for concurrent use.
type LineEnd struct {
	text       []byte
	trailerLen int
	seq        uint64 // in text
}

// NewLineEnd returns the LineEnd of a run. trailer is the result of [AppendTrailer].
func NewLineEnd(trailer []byte) LineEnd {
	return LineEnd{text: AppendSeqEnd(slices.Clone(trailer), 0), trailerLen: len(trailer)}
}

// For returns the end of the line with this seq. It is valid until the next call.
func (e *LineEnd) For(seq uint64) []byte {
	if seq == e.seq+1 && seq%10 != 0 {
		e.text[len(e.text)-len("0}\n")]++
	} else {
		e.text = AppendSeqEnd(e.text[:e.trailerLen], seq)
	}
	e.seq = seq
	return e.text
}
