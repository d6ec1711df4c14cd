package collector

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/broker/source"
	"github.com/logbraid/logbraid/internal/format/compress"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

var (
	errForged = errors.New("the run belongs to another subject")
	errAnswer = errors.New("an answer of the NATS server: somebody's request named this subject for it")
)

// check finds out which run a batch belongs to and whether the message holds together: the header can be
// read; the run is this subject's; each line ends in the identity that subject and header name; checksum, count and
// seqs are as the header says. It returns the lines, as far as it got to them. The run is not in the table yet when this is
// the first that is seen of it: a message that lies leaves no trace there.
func (w *writer) check(m *source.Message) (b wire.Batch, r *run, lines []byte, err error) {
	if b, err = wire.ParseBatch(m.Header); err != nil {
		return b, nil, nil, err
	}
	m.Subject = wire.Rebase(w.prefix, m.Subject)
	r = w.table.runs[b.Run]
	// A run that was found in the log files after the journal was lost has no subject: nothing there says which it
	// was. It gets that of the first batch that holds together, as a new run does.
	unbound := r != nil && r.subject == "" && r.now.rebuilt
	if r == nil || unbound {
		app, worker, err := wire.ParseSubject(w.prefix, m.Subject)
		if err != nil {
			return b, nil, nil, err
		}
		found := &run{id: record.Identity{App: app, Worker: worker, Run: b.Run}, subject: m.Subject}
		if unbound {
			found.now, found.done = r.now, r.done
		} else {
			// Its beginning may be in another log, or forgotten. After a gap in the stream, it was more likely in that gap.
			found.now.rebuilt = w.dir.Partial() && !w.gapped.Load() || w.table.crowded(m.Subject)
			found.done = found.now // so that its first batch is a change, which goes into the journal
		}
		r = found
	}
	if r.subject != m.Subject {
		return b, nil, nil, errForged
	}
	if lines, err = w.decode(b, m); err != nil {
		return b, nil, nil, err
	}
	if r.tail == nil {
		w.identify(r)
	}
	if err = b.Check(lines, r.tail); err == nil && unbound {
		w.table.add(r)
	}
	return b, r, lines, err
}

// decode returns the lines of a batch, which stay until the group is written.
func (w *writer) decode(b wire.Batch, m *source.Message) ([]byte, error) {
	if b.Enc == "" {
		return m.Data, nil
	}
	used, free := len(w.decoded), cap(w.decoded)-len(w.decoded)
	if n, err := compress.Size(m.Data); err != nil {
		return nil, err
	} else if n > free {
		// Lines of this group are in the old memory, which stays theirs.
		w.decoded, used = make([]byte, 0, max(n, 2*cap(w.decoded), 1<<20)), 0
	}
	lines, err := compress.Decode(w.decoded[used:], m.Data)
	w.decoded = w.decoded[:used+len(lines)]
	return slices.Clip(lines), err
}

// identify computes what is the same for all records of a run.
func (w *writer) identify(r *run) {
	r.tail = wire.AppendTail(nil, r.id)
	r.handlers = w.router.wanted(r.id.App, r.id.Worker)
}

// admit deals with one batch: check, judge, route. An error concerns the whole group (a file cannot be opened).
func (w *writer) admit(g *group, m *source.Message) error {
	b, r, lines, err := w.check(m)
	if err != nil {
		return w.reject(g, m, b, lines, err)
	}
	if b.IsHeartbeat() {
		return nil
	}
	if m.Stored() {
		b.Oldest = 0 // what its publisher held was stored before it: nobody can be asked for more
	}
	v := judge(r.now, b, func(seq uint64) int { _, n := wire.LinesAfter(lines, seq); return n })
	switch v.action {
	case reject:
		return w.reject(g, m, b, lines, fmt.Errorf("%w (after %d)", v.err, r.now.last))
	case want:
		w.counts.Wanted++
		g.answer(m, wire.Ack{Kind: wire.AckWant, Run: b.Run, Seq: r.now.last + 1})
		return nil
	case duplicate:
		w.counts.Duplicates += uint64(b.Count)
		g.answer(m, wire.Ack{Kind: wire.AckCommitted, Run: b.Run, Seq: r.now.last})
		return nil
	}

	r.heard = time.Now().UnixNano()
	r.full.Store(int32(b.Full))
	if w.table.runs[b.Run] == nil {
		w.table.add(r)
		if w.table.workers[r.subject] > perWorker {
			w.crowded = r.subject
		}
	}
	if v.lost > 0 || v.unknown {
		if err := w.writeGap(g, r, b, v); err != nil {
			return err
		}
	}
	n := b.Count
	if b.First <= v.after {
		lines, n = wire.LinesAfter(lines, v.after)
		w.counts.Duplicates += uint64(b.Count - n)
	}
	g.advance(r, v.next)
	w.counts.Batches++
	w.counts.Bytes += uint64(len(lines))
	g.answer(m, wire.Ack{Kind: wire.AckCommitted, Run: b.Run, Seq: r.now.last})
	if n == 0 {
		return nil
	}
	g.waits = append(g.waits, newWait(lines, n))
	return w.router.route(g, lines, n, r)
}

// forgetOldest makes room where one worker has too many runs.
func (w *writer) forgetOldest(g *group) {
	if w.crowded == "" {
		return
	}
	for _, r := range w.table.oldest(w.crowded) {
		next := r.now
		next.gone = true
		g.advance(r, next)
	}
	w.notes.diagnose(slog.LevelWarn, "one worker has too many runs: the oldest are forgotten", w.crowded)
	w.crowded = ""
}
