package collector

import (
	"bytes"
	"time"

	"github.com/logbraid/logbraid/internal/broker/source"
	"github.com/logbraid/logbraid/internal/format/encode"
	"github.com/logbraid/logbraid/internal/format/parse"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// This file is about the records whose seqs the collector itself gives: its own, and those of foreign messages. So every line of the log has
// all keys, and the seqs of each run have no gaps.

// The identity of the collector's own records. Its run is new at every start, like a publisher's.
const (
	ownApp    = "logbraid"
	ownWorker = "collector"
)

// maxRecord is the longest line that the collector itself makes.
const maxRecord = 256 << 10

// maxStrangers is how many foreign subjects the collector remembers the runs of.
const maxStrangers = 1024

func (w *writer) newRun(app, worker string) *run {
	r := &run{id: record.Identity{App: app, Worker: worker, Run: wire.NewRun()}}
	w.identify(r)
	w.table.add(r)
	return r
}

// writeOwn writes one record of such a run.
func (w *writer) writeOwn(g *group, body []byte, r *run) error {
	next := r.now
	next.last++
	g.advance(r, next)
	w.line = append(w.line[:0], body...)
	w.line = append(w.line, r.tail...)
	w.line = wire.AppendEnd(w.line, next.last)
	return w.router.route(g, w.line, 1, r)
}

// writeGap tells in the log that records of a run are missing.
func (w *writer) writeGap(g *group, r *run, b wire.Batch, v decision) error {
	w.counts.Own++
	if v.unknown {
		return w.writeOwn(g, ownBody(record.Info, "records not seen here; another log may have them",
			"of_app", r.id.App, "of_worker", r.id.Worker, "of_run", r.id.Run, "first", r.now.last+1, "last", b.First-1,
		), w.self)
	}
	return w.writeOwn(g, ownBody(record.Error, wire.MsgLost,
		"lost_app", r.id.App, "lost_worker", r.id.Worker, "lost_run", r.id.Run, "count", v.lost,
		"first", r.now.last+1, "last", b.First-1, // somewhere in first to last; drops may lie between
	), w.self)
}

// adopt writes a foreign message: one record, to which the collector adds what it lacks. The subject says who speaks.
//
// A foreign message that arrives twice is two records: nothing in it says that it is the same.
func (w *writer) adopt(g *group, m *source.Message) error {
	if m.ServerAnswer {
		return w.reject(g, m, wire.Batch{}, m.Data, errAnswer)
	}
	r := w.strangers[m.Subject]
	if r == nil {
		if len(w.strangers) >= maxStrangers {
			w.table.remove(w.strangers) // they get new runs when they speak again
			clear(w.strangers)
		}
		r = w.newRun(wire.ForeignIdentity(w.prefix, m.Subject))
		w.strangers[m.Subject] = r
	}
	l := encode.GetLine()
	defer l.Free()
	parse.Adopt(l, bytes.TrimRight(m.Data, "\r\n"), parse.Defaults{Time: time.Now(), Level: record.Info, Foreign: true})
	w.counts.Foreign++
	return w.writeOwn(g, l.Finish(maxRecord), r)
}
