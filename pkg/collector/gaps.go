package collector

import (
	"errors"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/input/source"
	"github.com/logbraid/logbraid/pkg/record"
)

// A run's records are written in order, so a record that arrives after the collector has passed its seq looks like a duplicate.
// That happens if a damaged or older copy of a buffer was drained first, or if the log began in the middle of the run. The
// collector therefore remembers such gaps, and tells a drainer, which then keeps its buffer. Only the journal has them, so a
// rebuild forgets them.

// gapsAfter returns the run's gaps once the batch of this decision is written.
func (v decision) gapsAfter(b wire.Batch) verdict.SeqRanges {
	gaps := v.next.verdictState.gaps
	next := v.writtenUpTo + 1
	if v.lost+v.unseen > 0 && b.First > next {
		gaps = gaps.Covering(next, b.First-1)
	}
	if b.Added && b.Count > 0 { // the worker has used these seqs too, if the drainer had an older copy
		gaps = gaps.Covering(max(next, b.First), b.Last)
	}
	return gaps
}

// ackFor returns the acknowledgement of a batch that the run's progress includes.
func (p progress) ackFor(b wire.Batch) wire.Ack {
	a := wire.Ack{Kind: wire.AckCommitted, Run: b.Run, Seq: p.lastSeq}
	if b.Drained {
		a.Gaps = string(p.verdictState.gaps)
	}
	return a
}

// A receivedBatch is a valid batch with its message and its decoded lines.
type receivedBatch struct {
	message *source.Message
	wire.Batch
	lines []byte
}

var errLateRecords = errors.New("it has records that arrived after the log had skipped them")

// saveLateRecords saves a batch from a stream with the rejected messages, if it has records of a gap. The stream has
// acknowledged it, so the drainer has not learnt of the gap, and deletes its buffer. The size limit of that file applies.
func (w *writer) saveLateRecords(g *commitGroup, b receivedBatch, r *runState) error {
	if !b.message.FromStream() || !b.Drained || b.Added {
		return nil
	}
	n := wire.CountLinesIn(b.lines, r.pending.verdictState.gaps.All)
	if n == 0 {
		return nil
	}
	w.saveRejected(g, rejectedMessage{b.message, b.lines, maxGroupBytes, errLateRecords})
	return w.writeCollectorRecord(g, newCollectorRecord(record.Error, wire.MsgRejected,
		"of_run", b.Run, "count", n, "reason", errLateRecords.Error(), "kept", rejectedFileName))
}
