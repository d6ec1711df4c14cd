package merge

import (
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"sync"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/source"
)

// prescanAll sets pending in the feeds that lack it.
func prescanAll(ctx context.Context, feeds []*feed, req source.Request, following bool) error {
	feeds = slices.DeleteFunc(slices.Clone(feeds), func(f *feed) bool { return !f.needsPrescan() })
	var targets []source.Target
	for _, f := range feeds {
		targets = append(targets, f.target)
	}
	found, err := source.AskAll(ctx, targets, func(ctx context.Context, t source.Target) (map[string]*seqQueue, error) {
		pending, err := prescan(ctx, t, req)
		if following && errors.Is(err, source.ErrNoLog) {
			err = nil
		}
		return pending, err
	})
	for i, pending := range found {
		feeds[i].pending = pending
	}
	return err
}

func (f *feed) needsPrescan() bool { return f.pending == nil && !f.external }

// prescan returns the seqs of the records that a request finds in the source now, by run.
func prescan(ctx context.Context, s source.Target, req source.Request) (map[string]*seqQueue, error) {
	runs := newRunCollector()
	req.SkipValidation = true
	req.TrailersOnly = true
	err := s.Read(ctx, req, source.Sink{Skipped: new(source.SkipCounts), Show: func(f source.Result) error {
		runs.add(f.Line)
		return nil
	}})
	return runs.seqs, err
}

// A runCollector collects the seqs of lines, by run.
type runCollector struct {
	seqs map[string]*seqQueue
	tail jsonline.TrailerScanner
}

func newRunCollector() *runCollector { return &runCollector{seqs: map[string]*seqQueue{}} }

func (c *runCollector) add(line []byte) {
	if !c.tail.Scan(line) {
		return
	}
	if q := c.seqs[string(c.tail.Run)]; q != nil {
		q.push(c.tail.Seq)
	} else {
		c.seqs[string(c.tail.Run)] = &seqQueue{first: c.tail.Seq, last: c.tail.Seq}
	}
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
