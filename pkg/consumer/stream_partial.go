package consumer

import (
	"sync"

	"github.com/logbraid/logbraid/internal/query/readahead"
)

// An itemProgress is how far a durable reader without ManualCommit has handled its current item. Each checkpoint
// includes it, since one message may take a reader longer than its process lives. The loop updates it, and any goroutine
// may read it.
type itemProgress struct {
	window *readahead.Window // nil unless another process handles the records

	mu         sync.Mutex
	run        string   // "" if there is nothing to save
	seqs       []uint64 // what is handled now, and once the receiver has acknowledged 1, 2, ... further values
	sentBefore uint64   // the window's count at seqs[0]
}

// setHandled records that everything before rest is handled.
func (p *itemProgress) setHandled(rest *item) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.run = ""
	if rest.gap == nil && rest.run != nil {
		p.run = rest.run.id.Run
	}
	p.seqs = append(p.seqs[:0], rest.prevSeq)
	if p.window != nil {
		p.sentBefore = p.window.Sent()
	}
}

// addSent records that the next value in the window covers the item up to seq.
func (p *itemProgress) addSent(seq uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.seqs = append(p.seqs, seq)
}

// reset forgets the progress, which a commit has overtaken.
func (p *itemProgress) reset() { p.setHandled(&item{}) }

// handled returns the records that the next process need not get. It has no run if there are none.
func (p *itemProgress) handled() runSeq {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.run == "" {
		return runSeq{}
	}
	acked := 0
	if p.window != nil {
		acked = min(int(p.window.Acked()-p.sentBefore), len(p.seqs)-1)
	}
	return runSeq{p.run, p.seqs[acked]}
}
