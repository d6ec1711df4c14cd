package collector

import (
	"context"
	"sync"

	"github.com/logbraid/logbraid/internal/base/verdict"
)

// ReportRefused lets an input in front of the collector, such as the OTLP input, report a request whose records are lost: the
// input has refused it, and the sender will not retry. The loss is logged, and counts against the verdict as "refused". Do not
// report unauthenticated requests, or any client could spoil the verdict.
//
// It returns when the finding is committed, or when ctx ends. While the log cannot be written it returns at once, and the
// finding waits in memory.
func (c *Collector) ReportRefused(ctx context.Context, sender, reason string) {
	c.writer.refusals.add(sender, reason)
	c.writer.awaitNotes(ctx)
}

// refusals sums up refused requests until the writer takes them. Any goroutine may add one.
type refusals struct {
	mu             sync.Mutex
	count          uint64
	sender, reason string // of the last
}

func (r *refusals) add(sender, reason string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.count, r.sender, r.reason = r.count+1, sender, reason
}

// reportRefusals turns the sum into a record and an incident. Only one waits for a commit, so that a long stall does not fill
// the room for other incidents.
func (w *writer) reportRefusals() {
	if (Verdict{Findings: w.table.incidents()}).Count(verdict.Refused) > 0 {
		return
	}
	r := &w.refusals
	r.mu.Lock()
	count, sender, reason := r.count, r.sender, r.reason
	r.count = 0
	r.mu.Unlock()
	if count > 0 {
		w.incident(verdict.Refused, count, "from "+sender+": "+reason)
		w.notes.report("request refused; its records are lost", "count", count, "sender", sender, "reason", reason)
	}
}
