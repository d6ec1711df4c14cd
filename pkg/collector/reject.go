package collector

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/codec/decode"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/input/source"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/pkg/record"
)

// rejectedName is the file in the log directory that keeps messages that failed validation.
const rejectedName = layout.Rejected

// Size limits for rejected messages, so that a faulty sender can neither fill the disk nor delay the others.
const (
	maxRejectedPayload = 64 << 10
	maxRejectedGroup   = 1 << 20 // in one commit; the rest is only counted
	maxRejectedFile    = 64 << 20
)

// reject saves a message in rejected.jsonl: its lines, or its raw payload if that cannot be decoded. The run's progress does
// not change, and the publisher gets a rejection. A message that cannot be saved is only counted.
func (w *writer) reject(g *group, m *source.Message, b wire.Batch, lines []byte, reason error) error {
	payload := lines
	if payload == nil {
		payload, _ = decode.Lines(w.scratch(b, m), b, m.Data, nil)
		if payload == nil {
			payload = m.Data
		}
	}
	if w.rejected == nil {
		var err error
		w.rejected, err = w.dir.File(rejectedName, logdir.FileOptions{Rotate: maxRejectedFile, Keep: 1})
		if err != nil {
			w.notes.diagnose(slog.LevelError, "cannot save rejected messages", "", "error", err)
		}
	}
	answer := wire.Ack{Kind: wire.AckReject, Run: cmp.Or(b.Run, "-"), Reason: reason.Error()} // a reply must name a run
	w.noteRejection(g, m, b, answer)
	onlyCopy := m.FromStream() && b.Count > 0 && answer.RejectsRun() // the stream has acknowledged it
	if w.rejected != nil && (g.rejected < maxRejectedGroup || onlyCopy) {
		keep := maxRejectedPayload
		if onlyCopy {
			keep = maxGroup
		}
		w.line = rejected{m, payload, keep, reason}.append(w.line[:0], time.Now())
		w.rejected.Append(w.line)
		g.rejected += len(w.line)
	}
	w.counts.Rejected++
	w.notes.diagnose(slog.LevelWarn, "message rejected", "", "subject", m.Subject, "reason", reason)
	g.answer(m, answer)
	return nil
}

// maxRejections is for how many runs at a time rejected records are counted exactly.
const maxRejections = 100

// noteRejection counts a batch's records against the verdict, once however often they are resent.
func (w *writer) noteRejection(g *group, m *source.Message, b wire.Batch, answer wire.Ack) {
	if r := w.table.runs[b.Run]; b.Count == 0 || r != nil && !r.stillNeeds(b.Last) {
		return
	}
	reason := jsonline.Clip(m.Subject, 128) + ": " + jsonline.Clip(answer.Reason, 256)
	if answer.RejectsRun() {
		w.health.noteRejected(b.Run, reason)
	}
	h := w.history(g)
	switch i := rejectionOf(h, b.Run); {
	case i >= 0:
		if b.Last > h.Rejections[i].Last {
			r := &w.changeHistory(g).Rejections[i]
			r.Records, r.Last = r.Records+min(uint64(b.Count), b.Last-r.Last), b.Last
		}
	case len(h.Rejections) < maxRejections:
		h = w.changeHistory(g)
		h.Rejections = append(h.Rejections, verdict.Rejection{Run: b.Run, Last: b.Last, Records: uint64(b.Count), Reason: reason})
	case m.FromStream():
		w.addIncidents(g, Finding{Cause: verdict.Rejected, Count: uint64(b.Count), Detail: reason})
	}
}

// stillNeeds reports whether the run is a publisher's, is open, and has not reached seq.
func (r *run) stillNeeds(seq uint64) bool { return !r.local && !r.now.ended && seq > r.now.last }

// reportRejections logs each run that is still rejected at a periodic check. A message that was damaged in transit has been
// resent by then.
func (w *writer) reportRejections() {
	h := &w.table.history
	for _, r := range h.Rejections {
		if rejectionOf(&w.reported, r.Run) < 0 {
			w.notes.record(record.Error, wire.MsgRejected, "of_run", r.Run, "count", r.Records, "reason", r.Reason, "kept", rejectedName)
		}
	}
	w.reported = *h
}

// settleRejection follows an accepted batch: what was rejected before is now written, dropped, lost or in flight.
func (w *writer) settleRejection(g *group, run string) {
	if i := rejectionOf(w.history(g), run); i >= 0 {
		h := w.changeHistory(g)
		h.Rejections = slices.Delete(h.Rejections, i, i+1)
		w.health.noteAccepted(run)
	}
}

// rejectionOf returns the index of a run's rejection, or -1.
func rejectionOf(h *verdict.History, run string) int {
	return slices.IndexFunc(h.Rejections, func(r verdict.Rejection) bool { return r.Run == run })
}

// rejected is a message as it is kept aside.
type rejected struct {
	*source.Message
	payload []byte
	keep    int // bytes of it
	reason  error
}

// append appends one line of rejected.jsonl:
//
//	time     when it arrived
//	subject  and
//	header   the Logbraid header, as they were
//	reason   why it was rejected
//	bytes    length of the payload, decoded if it could be
//	payload  as much as is kept; bytes that are not UTF-8 are replaced
func (m rejected) append(dst []byte, now time.Time) []byte {
	dst = append(dst, `{"time":"`...)
	dst = now.UTC().AppendFormat(dst, "2006-01-02T15:04:05.000000000Z")
	dst = append(dst, `","subject":`...)
	dst = jsonline.AppendString(dst, m.Subject)
	dst = append(dst, `,"reason":`...)
	dst = jsonline.AppendString(dst, m.reason.Error())
	dst = append(dst, `,"header":`...)
	dst = jsonline.AppendString(dst, m.Header[:min(len(m.Header), maxRejectedPayload)])
	dst = append(dst, `,"bytes":`...)
	dst = strconv.AppendInt(dst, int64(len(m.payload)), 10)
	dst = append(dst, `,"payload":`...)
	dst = jsonline.AppendString(dst, string(m.payload[:min(len(m.payload), m.keep)]))
	return append(dst, '}', '\n')
}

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
