package collector

import (
	"errors"

	"github.com/logbraid/logbraid/internal/format/wire"
)

// This file decides what the collector does with a batch, given what it has of the run. It is pure
// arithmetic, so that TestModel can explore it whole.

// progress is how far a run has come. The zero value is a run of which nothing is known.
//
// How many records are written follows from it and is kept nowhere, so that it cannot disagree.
type progress struct {
	last    uint64 // every seq up to here is accounted for
	dropped uint64 // of these, those that the publisher says it dropped
	lost    uint64 // of these, those that are missing for ever and were not reported as dropped
	unseen  uint64 // of these, those that this log never saw, and another may have
	// excess counts the records that the publisher says it dropped although they had been written: their
	// acknowledgement was lost, and then the publisher's own copy became unreadable. Without it such a
	// publisher's numbers would never add up again, and every later batch would look like a lie.
	excess   uint64
	ended    bool // the publisher has said that nothing follows
	alive    bool // the publisher has promised heartbeats
	vanished bool // and has stopped sending them
	silent   bool // nothing comes, and no heartbeat can be expected
	// resumed: the run may have come further than last without this log's knowledge (see writer.origin), so what is
	// missing before its next batch is unseen, not lost.
	resumed bool

	standing standing // judge only passes it on
}

func (p progress) written() uint64 { return p.last + p.excess - p.dropped - p.lost - p.unseen }

// skipTo is the progress of a run that other logs have up to last, with so many drops in all.
func (p progress) skipTo(last, dropped uint64) progress {
	if last <= p.last {
		return p
	}
	drops := min(less(dropped, p.dropped), last-p.last)
	p.unseen += last - p.last - drops
	p.last, p.dropped = last, p.dropped+drops
	return p
}

// What becomes of a batch.
type action int

const (
	write     action = iota // write the lines with a seq above decision.after; then next is the run's progress
	duplicate               // everything is written already: acknowledge again
	want                    // older records must come first, and the publisher has some
	reject                  // the numbers contradict what is known of the run
)

// decision is the answer to one batch.
type decision struct {
	action action
	after  uint64   // write: lines up to this seq are written already
	lost   uint64   // write: so many records before the batch are missing for ever; a gap record tells
	unseen uint64   // write: so many records before the batch are missing, but may have been written elsewhere; a gap record tells
	next   progress // write: the run's progress once the batch is committed; else: unchanged
	err    error    // reject: why
}

var (
	errBackward = errors.New("fewer records dropped than in an earlier batch")
	errHole     = errors.New("records are missing, not dropped, after some that were sent before")
)

// judge decides about a batch that wire.ParseBatch has accepted, so its numbers do not contradict
// each other. linesAfter returns how many lines of the batch have a seq above its argument; it is asked
// only when a part of the batch is written already.
//
// An oldest of 0 says that the publisher cannot be asked for what is missing: the batch stood in a stream. What is not reported
// of as dropped is then lost, at once.
//
// The question is how many of the seqs up to the batch's last are neither in its lines nor among the drops
// that the publisher has reported since.
func judge(p progress, b wire.Batch, linesAfter func(seq uint64) int) decision {
	if b.Last < p.last || b.Last == p.last && (!b.End || p.ended) {
		return decision{action: duplicate, next: p}
	}
	overlaps := b.First <= p.last
	fresh := uint64(b.Count)
	if overlaps {
		fresh = uint64(linesAfter(p.last))
	}
	missing := b.Last - p.last - fresh
	reported := b.Dropped
	if !p.resumed {
		if b.Dropped < p.dropped {
			return decision{action: reject, next: p, err: errBackward}
		}
		reported -= p.dropped
		// Between the lines of one batch only drops can be missing.
		switch holes := b.Last - b.First + 1 - fresh; {
		case overlaps && reported < missing:
			return decision{action: reject, next: p, err: errHole}
		case !overlaps && reported < holes:
			return decision{action: reject, next: p, err: errBackward}
		}
	}
	if b.First > p.last+1 && b.Oldest != 0 && b.Oldest < b.First {
		// The publisher holds something older than what it sent, and seqs before the batch are missing. That
		// they may all be drops is not enough to go on: they are counted, not named, and one of them
		// may be a record written long ago. The batch that begins with the publisher's oldest record settles it.
		return decision{action: want, next: p}
	}

	next := progress{last: b.Last, dropped: b.Dropped, lost: p.lost, unseen: p.unseen, excess: p.excess, standing: p.standing}
	next.ended = b.End && !b.IsHeartbeat()
	next.alive = (p.alive || b.Alive) && !next.ended
	v := decision{action: write, after: p.last}
	switch {
	case p.resumed:
		sent := b.Last - b.Dropped
		next.excess, next.lost = min(p.excess, b.Dropped), min(p.lost, sent)
		v.unseen = less(missing, less(b.Dropped, p.dropped))
		next.unseen = min(p.unseen+v.unseen, sent-next.lost)
	case reported >= missing:
		next.excess += reported - missing
	default:
		next.lost += missing - reported
		if !overlaps {
			v.lost = missing - reported
		}
	}
	v.next = next
	return v
}
