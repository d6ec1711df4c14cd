package consumer

import (
	"context"
	"sync"
)

// A queue decouples the connection, which must never block, from the reader, which may be arbitrarily slow. Records
// that do not fit are dropped, and a gap in their place counts them.
type queue struct {
	limit int
	wake  chan struct{} // holds a token while there may be something to read

	mu    sync.Mutex
	parts []part
	bytes int
	gaps  map[string]*Gap // by subject and run: gaps after the last lines, which may grow
	err   error           // returned once parts is empty
}

func newQueue(limit int) *queue {
	return &queue{limit: limit, wake: make(chan struct{}, 1), gaps: make(map[string]*Gap)}
}

func (q *queue) push(p part) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.err != nil {
		return
	}
	if p.gap == nil && len(q.parts) > 0 && q.bytes+p.size() > q.limit {
		p = part{from: p.from, gap: p.asGap()}
	}
	switch g := p.gap; {
	case g == nil:
		clear(q.gaps)
	case g.Err == nil:
		key := p.key()
		if old := q.gaps[key]; old != nil && (g.Run == "" || g.First == old.Last+1) {
			old.Last = g.Last
			old.Missed += g.Missed
			old.Dropped += g.Dropped
			return
		}
		q.gaps[key] = g
	}
	q.parts = append(q.parts, p)
	q.bytes += p.size()
	q.kick()
}

func (p *part) key() string { return p.from.subject + " " + p.from.id.Run }

// asGap returns the gap that replaces the part's lines.
func (p *part) asGap() *Gap {
	g := &Gap{Identity: p.from.id, Missed: uint64(p.n)}
	if g.Run != "" {
		g.First, g.Last = p.prev+1, p.last
		g.Dropped = p.last - p.prev - uint64(p.n)
	}
	return g
}

// end lets the reader have what is there, and then err.
func (q *queue) end(err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.err == nil {
		q.err = err
	}
	q.kick()
}

func (q *queue) kick() {
	select {
	case q.wake <- struct{}{}:
	default:
	}
}

// next waits for a part.
func (q *queue) next(ctx context.Context) (part, error) {
	for {
		q.mu.Lock()
		if len(q.parts) > 0 {
			p := q.parts[0]
			q.parts[0] = part{}
			q.parts = q.parts[1:]
			q.bytes -= p.size()
			if g := p.gap; g != nil && g.Err == nil && q.gaps[p.key()] == g {
				delete(q.gaps, p.key()) // the reader has it now: it must not grow any more
			}
			q.mu.Unlock()
			return p, nil
		}
		err := q.err
		q.mu.Unlock()
		if err != nil {
			return part{}, err
		}
		select {
		case <-q.wake:
		case <-ctx.Done():
			return part{}, ctx.Err()
		}
	}
}
