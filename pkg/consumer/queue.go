package consumer

import (
	"context"
	"sync"

	"github.com/logbraid/logbraid/internal/base/wakeup"
)

// A queue decouples the connection, which must never block, from the reader, which may be arbitrarily slow. Records
// that do not fit are dropped, and a gap in their place counts them.
type queue struct {
	limit int
	wake  chan struct{} // holds a token while there may be something to read

	mu            sync.Mutex
	items         []item
	bytes         int
	mergeableGaps map[string]*Gap // by subject and run: gaps after the last lines, which may grow
	err           error           // returned once items is empty
}

func newQueue(limit int) *queue {
	return &queue{limit: limit, wake: make(chan struct{}, 1), mergeableGaps: make(map[string]*Gap)}
}

func (q *queue) push(p item) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.err != nil {
		return
	}
	if p.gap == nil && len(q.items) > 0 && q.bytes+p.size() > q.limit {
		p = item{run: p.run, gap: p.asGap()}
	}
	switch g := p.gap; {
	case g == nil:
		clear(q.mergeableGaps)
	case g.Err == nil:
		key := p.key()
		if old := q.mergeableGaps[key]; old != nil && (g.Run == "" || g.First == old.Last+1) {
			old.Last = g.Last
			old.Missed += g.Missed
			old.Dropped += g.Dropped
			return
		}
		q.mergeableGaps[key] = g
	}
	q.items = append(q.items, p)
	q.bytes += p.size()
	wakeup.Send(q.wake)
}

func (it *item) key() string { return it.run.subject + " " + it.run.id.Run }

// asGap returns the gap that replaces the item's lines.
func (it *item) asGap() *Gap {
	g := &Gap{Identity: it.run.id, Missed: uint64(it.count)}
	if g.Run != "" {
		g.First, g.Last = it.prevSeq+1, it.lastSeq
		g.Dropped = it.lastSeq - it.prevSeq - uint64(it.count)
	}
	return g
}

// closeWithError lets the reader have what is there, and then err.
func (q *queue) closeWithError(err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.err == nil {
		q.err = err
	}
	wakeup.Send(q.wake)
}

// next waits for an item.
func (q *queue) next(ctx context.Context) (item, error) {
	for {
		q.mu.Lock()
		if len(q.items) > 0 {
			p := q.items[0]
			q.items[0] = item{}
			q.items = q.items[1:]
			q.bytes -= p.size()
			if g := p.gap; g != nil && g.Err == nil && q.mergeableGaps[p.key()] == g {
				delete(q.mergeableGaps, p.key()) // the reader has it now: it must not grow any more
			}
			q.mu.Unlock()
			return p, nil
		}
		err := q.err
		q.mu.Unlock()
		if err != nil {
			return item{}, err
		}
		select {
		case <-q.wake:
		case <-ctx.Done():
			return item{}, ctx.Err()
		}
	}
}
