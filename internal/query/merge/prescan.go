package merge

import (
	"context"
	"encoding/binary"
	"sync"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/source"
)

// prescan returns the seqs of the records that a request finds in the source now, by run.
func prescan(ctx context.Context, s source.Target, req source.Request) (map[string]*seqQueue, error) {
	runs := map[string]*seqQueue{}
	if s.Source.Describe().External { // no other source has its runs
		return runs, nil
	}
	var tail jsonline.TrailerScanner
	req.SkipValidation = true
	req.TrailersOnly = true
	err := s.Read(ctx, req, source.Sink{Skipped: new(source.SkipCounts), Show: func(f source.Result) error {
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
		q.first = max(q.first, before+distance)
		q.holes = q.holes[n+m:]
	}
	return q.first <= q.last
}

// oneAtATime makes a progress function safe for prescans that run at the same time.
func oneAtATime(progress func(done, total int64)) func(done, total int64) {
	if progress == nil {
		return nil
	}
	var mu sync.Mutex
	return func(done, total int64) {
		mu.Lock()
		defer mu.Unlock()
		progress(done, total)
	}
}
