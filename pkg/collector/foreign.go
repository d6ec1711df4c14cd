package collector

import (
	"cmp"
	"fmt"
	"time"

	"github.com/logbraid/logbraid/internal/codec/decode"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/input/source"
)

// maxForeignSubjects is how many foreign subjects the collector remembers the runs of.
const maxForeignSubjects = 1024

// writeForeignMessage writes the records of a foreign message, adding the keys that they lack. The subject identifies the sender.
//
// A foreign message that arrives twice is written twice, because it has no ID to deduplicate by.
func (w *writer) writeForeignMessage(g *commitGroup, m *source.Message) error {
	if m.IsServerReply {
		return w.reject(g, m, wire.Batch{}, m.Data, decode.ErrServerReply)
	}
	r := w.runByForeignSubject[m.Subject]
	if r == nil {
		if len(w.runByForeignSubject) >= maxForeignSubjects {
			w.table.remove(w.runByForeignSubject) // they get new runs with their next message
			clear(w.runByForeignSubject)
		}
		r = w.newLocalRun(wire.ForeignIdentity(w.prefix, m.Subject))
		w.runByForeignSubject[m.Subject] = r
	}
	before := w.counts.Foreign
	arrival := cmp.Or(m.Position.Time, time.Now()) // a stream may have held the message for hours
	for body := range decode.ForeignRecords(m.Data, arrival) {
		w.counts.Foreign++
		g.hasReceivedRecords = true
		if err := w.writeLocalRecord(g, body, r); err != nil {
			return err
		}
	}
	if m.Reply != "" {
		g.replies = append(g.replies, source.Reply{Subject: m.Reply, Data: fmt.Appendf(nil, `{"committed":%d}`, w.counts.Foreign-before)})
	}
	return nil
}
