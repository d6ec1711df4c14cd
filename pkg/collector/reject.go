package collector

import (
	"cmp"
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

// rejectedFileName is the file in the log directory that keeps messages that failed validation.
const rejectedFileName = layout.RejectedLog

// Size limits for rejected messages, so that a faulty sender can neither fill the disk nor delay the others.
const (
	maxRejectedPayload        = 64 << 10
	maxRejectedBytesPerCommit = 1 << 20 // in one commit; the rest is only counted
	maxRejectedFileSize       = 64 << 20
)

// reject saves a message in rejected.jsonl: its lines, or its raw payload if that cannot be decoded. The run's progress does
// not change, and the publisher gets a rejection. A message that cannot be saved is only counted.
func (w *writer) reject(g *commitGroup, m *source.Message, b wire.Batch, lines []byte, reason error) error {
	payload := lines
	if payload == nil {
		payload, _ = decode.Lines(w.reserveDecodeBuffer(b, m), b, m.Data, nil)
		if payload == nil {
			payload = m.Data
		}
	}
	ack := wire.Ack{Kind: wire.AckReject, Run: cmp.Or(b.Run, "-"), Reason: reason.Error()} // a reply must name a run
	w.recordRejection(g, m, b, ack)
	switch {
	case m.FromStream() && b.Count > 0 && ack.RejectsRun(): // the stream has acknowledged it, so this is the only copy
		w.saveRejected(g, rejectedMessage{m, payload, maxGroupBytes, reason})
	case g.rejectedBytes < maxRejectedBytesPerCommit:
		w.saveRejected(g, rejectedMessage{m, payload, maxRejectedPayload, reason})
	}
	w.counts.Rejected++
	w.reporter.logThrottled(slog.LevelWarn, "message rejected", "", "subject", m.Subject, "reason", reason)
	g.addReply(m, ack)
	return nil
}

// saveRejected appends a message to rejected.jsonl, if that file can be opened.
func (w *writer) saveRejected(g *commitGroup, m rejectedMessage) {
	if w.rejectedFile == nil {
		var err error
		w.rejectedFile, err = w.dir.OpenFile(rejectedFileName, logdir.FileOptions{RotateSize: maxRejectedFileSize, KeepFiles: 1})
		if err != nil {
			w.reporter.logThrottled(slog.LevelError, "cannot save rejected messages", "", "error", err)
			return
		}
	}
	w.line = m.appendJSON(w.line[:0], time.Now())
	w.rejectedFile.Append(w.line)
	g.rejectedBytes += len(w.line)
}

// maxRejectedRuns is for how many runs at a time rejected records are counted exactly.
const maxRejectedRuns = 100

// recordRejection counts a batch's records against the verdict, once however often they are resent.
func (w *writer) recordRejection(g *commitGroup, m *source.Message, b wire.Batch, ack wire.Ack) {
	if r := w.table.find(b.Run); b.Count == 0 || r != nil && !r.awaitsSeq(b.Last) {
		return
	}
	reason := jsonline.Clip(m.Subject, 128) + ": " + jsonline.Clip(ack.Reason, 256)
	if ack.RejectsRun() {
		w.health.recordRejection(b.Run, reason)
	}
	h := w.history(g)
	switch i := rejectionIndex(h, b.Run); {
	case i >= 0:
		if b.Last > h.Rejections[i].LastSeq {
			r := &w.mutableHistory(g).Rejections[i]
			r.Records, r.LastSeq = r.Records+min(uint64(b.Count), b.Last-r.LastSeq), b.Last
			r.FoundAt = 0
		}
	case len(h.Rejections) < maxRejectedRuns:
		h = w.mutableHistory(g)
		h.Rejections = append(h.Rejections, verdict.Rejection{Run: b.Run, LastSeq: b.Last, Records: uint64(b.Count), Reason: reason})
	case m.FromStream():
		w.addIncidents(g, Finding{Cause: verdict.Rejected, Count: uint64(b.Count), Detail: reason})
	}
}

// awaitsSeq reports whether the run is a publisher's, is open, and has not reached seq.
func (r *runState) awaitsSeq(seq uint64) bool {
	return !r.isLocal && !r.pending.ended && seq > r.pending.lastSeq
}

// reportRejections logs each run that is still rejected at a periodic check. A message that was damaged in transit has been
// resent by then.
func (w *writer) reportRejections() {
	h := &w.table.history
	for _, r := range h.Rejections {
		if rejectionIndex(&w.loggedRejections, r.Run) < 0 {
			w.reporter.queueRecord(record.Error, wire.MsgRejected,
				"of_run", r.Run, "count", r.Records, "reason", r.Reason, "kept", rejectedFileName)
		}
	}
	w.loggedRejections = *h
}

// clearRejection follows an accepted batch: what was rejected before is now written, dropped, lost or in flight.
func (w *writer) clearRejection(g *commitGroup, run string) {
	if i := rejectionIndex(w.history(g), run); i >= 0 {
		h := w.mutableHistory(g)
		h.Rejections = slices.Delete(h.Rejections, i, i+1)
		w.health.clearRejection(run)
	}
}

// rejectionIndex returns the index of a run's rejection, or -1.
func rejectionIndex(h *verdict.History, run string) int {
	return slices.IndexFunc(h.Rejections, func(r verdict.Rejection) bool { return r.Run == run })
}

// rejectedMessage is a message as it is kept aside.
type rejectedMessage struct {
	*source.Message
	payload []byte
	limit   int // bytes of it
	reason  error
}

// appendJSON appends one line of rejected.jsonl:
//
//	time     when it arrived
//	subject  and
//	header   the Logbraid header, as they were
//	reason   why it was rejected
//	bytes    length of the payload, decoded if it could be
//	payload  as much as is kept; bytes that are not UTF-8 are replaced
func (m rejectedMessage) appendJSON(dst []byte, now time.Time) []byte {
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
	dst = jsonline.AppendString(dst, string(m.payload[:min(len(m.payload), m.limit)]))
	return append(dst, '}', '\n')
}

// refusalCounter sums up refused requests until the writer takes them. Any goroutine may add one.
type refusalCounter struct {
	mu             sync.Mutex
	count          uint64
	sender, reason string // of the last
}

func (r *refusalCounter) add(sender, reason string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.count, r.sender, r.reason = r.count+1, sender, reason
}

// reportRefusals turns the sum into a record and an incident. Only one waits for a commit, so that a long stall does not fill
// the room for other incidents.
func (w *writer) reportRefusals() {
	if (Verdict{Findings: w.table.peekIncidents()}).Count(verdict.Refused) > 0 {
		return
	}
	r := &w.refusals
	r.mu.Lock()
	count, sender, reason := r.count, r.sender, r.reason
	r.count = 0
	r.mu.Unlock()
	if count > 0 {
		w.reportIncident(verdict.Refused, count, "from "+sender+": "+reason)
		w.reporter.reportError("request refused; its records are lost", "count", count, "sender", sender, "reason", reason)
	}
}
