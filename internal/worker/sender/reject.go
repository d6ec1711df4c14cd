package sender

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/base/outagelog"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// A RefusedError reports why none of a run's records can be delivered until an operator intervenes. The records stay in
// the buffer.
type RefusedError struct{ Reason string }

func (e *RefusedError) Error() string { return e.Reason }

const (
	// maxConsecutiveDrops is how many consecutive records may be discarded. If the next is rejected too, the records are not
	// the cause.
	maxConsecutiveDrops = 3
	// refusedPause is the retry delay for a refused run.
	refusedPause = 5 * time.Second
)

// Refusal returns a *RefusedError while the run is refused, and nil otherwise. It is safe for concurrent use.
func (s *Sender) Refusal() error {
	if err := s.refusal.Load(); err != nil {
		return err
	}
	return nil
}

// handleRejection handles a rejection. A single record is dropped. A batch is retried, first without compression, then record
// by record, so that only the offending records are lost.
func (s *Sender) handleRejection(out *batchMessage, a wire.Ack, stop <-chan struct{}) error {
	b := out.batch
	if a.RejectsRun() || s.consecutiveDrops >= maxConsecutiveDrops {
		return s.handleRefusal(fmt.Sprintf(
			"the collector rejects every batch (%s): check the NATS server's subject mappings for %s",
			a.Reason, s.subject), stop)
	}
	s.diag.Error("the collector rejects a batch", "first", b.First, "last", b.Last, "count", b.Count, "reason", a.Reason)
	switch {
	case b.Enc != "":
		s.diag.Warn("batch compression is turned off; retrying uncompressed")
		s.compress = false
	case b.Count > 1:
		s.sendSinglyUpTo = b.Last
	default:
		line := slices.Clone(out.msg.Data)
		s.consecutiveDrops++
		s.ring.RejectOldest()
		s.OnDrop()
		if s.OnDroppedLine != nil {
			s.OnDroppedLine(line)
		}
	}
	return nil
}

// handleRefusal logs the reason once, and waits until the next retry is due.
func (s *Sender) handleRefusal(reason string, stop <-chan struct{}) error {
	if last := s.refusal.Swap(&RefusedError{reason}); last == nil {
		s.diag.ErrorContext(outagelog.Warning(), "records cannot be delivered: they stay in the buffer", "reason", reason)
	}
	s.window.onOutage()
	s.OnNoAck(math.MaxInt64) // callers should not wait
	select {
	case <-time.After(cmp.Or(s.AckTimeout, refusedPause)):
		return nil
	case <-stop:
		return errAborted
	}
}
