package reader

import (
	"context"
	"encoding/binary"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// survey returns the seqs of the records that a request finds in the source now, by run.
func (s Source) survey(ctx context.Context, req Request) (map[string]*seqQueue, error) {
	runs := map[string]*seqQueue{}
	if s.foreign { // no other source has its runs
		return runs, nil
	}
	var tail jsonline.TailScanner
	req.unchecked = true
	err := s.walk(ctx, req, output{skipped: new(skipped), show: func(f Found) error {
		if !tail.Scan(f.Line) {
			return nil
		}
		if q := runs[string(tail.Run)]; q != nil {
			q.push(tail.Seq)
		} else {
			runs[string(tail.Run)] = &seqQueue{first: tail.Seq, last: tail.Seq}
		}
		return nil
	}})
	return runs, err
}

// A seqQueue holds increasing seqs. Consecutive ones take no memory.
type seqQueue struct {
	first, last uint64
	holes       []byte // pairs of varints: the seq before a hole, and the distance to the next
}

func (q *seqQueue) push(seq uint64) {
	if seq > q.last+1 {
		q.holes = binary.AppendUvarint(binary.AppendUvarint(q.holes, q.last), seq-q.last)
	}
	q.last = max(q.last, seq)
}

// dropThrough removes the seqs up to and including seq, and reports whether any are left.
func (q *seqQueue) dropThrough(seq uint64) bool {
	q.first = max(q.first, seq+1)
	for len(q.holes) > 0 {
		before, n := binary.Uvarint(q.holes)
		if before >= q.first {
			break
		}
		distance, m := binary.Uvarint(q.holes[n:])
		q.first, q.holes = max(q.first, before+distance), q.holes[n+m:]
	}
	return q.first <= q.last
}
