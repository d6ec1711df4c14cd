package collector

import (
	"log/slog"
	"strconv"
	"time"

	"github.com/logbraid/logbraid/internal/broker/source"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/logdir"
)

// rejectedName is the file in the log directory that keeps messages that do not hold together.
const rejectedName = "rejected.jsonl"

// What it may take: whoever sends garbage must not fill the disk with it, or hold up the others until it is written.
const (
	maxRejectedPayload = 64 << 10
	maxRejectedGroup   = 1 << 20 // in one commit; the rest is only counted
	maxRejectedFile    = 64 << 20
)

// reject keeps a message aside, with its lines, or its payload where there is no making lines of it. It does not touch
// the log or the run's progress; the publisher is told. Where there is no keeping it, it is only counted.
func (w *writer) reject(g *group, m *source.Message, b wire.Batch, lines []byte, reason error) error {
	payload := lines
	if payload == nil {
		var err error
		if payload, err = w.decode(b, m); err != nil {
			payload = m.Data
		}
	}
	if w.rejected == nil {
		var err error
		if w.rejected, err = w.dir.File(rejectedName, logdir.FileOptions{Rotate: maxRejectedFile, Keep: 1}); err != nil {
			w.notes.diagnose(slog.LevelError, "rejected messages cannot be kept", "", "error", err)
		}
	}
	if w.rejected != nil && g.rejected < maxRejectedGroup {
		w.line = appendRejected(w.line[:0], time.Now(), m, payload, reason)
		w.rejected.Append(w.line)
		g.rejected += len(w.line)
	}
	w.counts.Rejected++
	w.notes.diagnose(slog.LevelWarn, "message rejected", "", "subject", m.Subject, "reason", reason)
	if b.Run == "" {
		b.Run = "-" // the header could not be read; an answer names some run
	}
	g.answer(m, wire.Ack{Kind: wire.AckReject, Run: b.Run, Reason: reason.Error()})
	return nil
}

// appendRejected appends one line of rejected.jsonl:
//
//	time     when it arrived
//	subject  and
//	header   the Logbraid header, as they were
//	reason   why it was rejected
//	bytes    length of the payload, decoded if it could be
//	payload  its first 64 KiB; bytes that are not UTF-8 are replaced
func appendRejected(dst []byte, now time.Time, m *source.Message, payload []byte, reason error) []byte {
	dst = append(dst, `{"time":"`...)
	dst = now.UTC().AppendFormat(dst, "2006-01-02T15:04:05.000000000Z")
	dst = append(dst, `","subject":`...)
	dst = jsonline.AppendString(dst, m.Subject)
	dst = append(dst, `,"reason":`...)
	dst = jsonline.AppendString(dst, reason.Error())
	dst = append(dst, `,"header":`...)
	dst = jsonline.AppendString(dst, m.Header[:min(len(m.Header), maxRejectedPayload)])
	dst = append(dst, `,"bytes":`...)
	dst = strconv.AppendInt(dst, int64(len(payload)), 10)
	dst = append(dst, `,"payload":`...)
	dst = jsonline.AppendString(dst, string(payload[:min(len(payload), maxRejectedPayload)]))
	return append(dst, '}', '\n')
}
