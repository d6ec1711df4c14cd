package collector

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/pkg/record"
)

// notes are the collector's messages about itself: it started, a file was damaged, the disk was full. Those that concern the
// log become records, which wait for the next group. Diagnostics go to the injected logger at once. It is safe for concurrent
// use.
type notes struct {
	ready chan struct{} // holds a token while there may be a record to take
	log   *slog.Logger

	mu        sync.Mutex
	waiting   []note
	missed    int // not kept because too many were waiting
	throttles map[string]throttle
}

// A note is a record up to its identity. It has no seq yet, since a group that fails gives its seqs back.
type note []byte

const maxNotes = 1000

// A throttle holds when a diagnostic was last logged, and how often it was suppressed since.
type throttle struct {
	at      time.Time
	leftOut int
}

// diagnoseEvery is the minimum interval between two equal diagnostics, whose cause may recur with every message.
const diagnoseEvery = 10 * time.Second

func newNotes(log *slog.Logger) *notes {
	if log == nil {
		log = slog.New(slog.DiscardHandler)
	}
	return &notes{ready: make(chan struct{}, 1), log: log, throttles: make(map[string]throttle)}
}

// record puts a record into the log. Fields are pairs of key and value.
func (n *notes) record(level record.Level, msg string, fields ...any) {
	body := ownBody(level, msg, fields...)
	n.mu.Lock()
	if len(n.waiting) >= maxNotes {
		n.missed++
	} else {
		n.waiting = append(n.waiting, body)
	}
	n.mu.Unlock()
	n.kick()
}

// diagnose logs to the injected logger, rate-limited per msg and about, so that one handler's errors do not suppress another's.
func (n *notes) diagnose(level slog.Level, msg, about string, fields ...any) {
	n.mu.Lock()
	key := msg + "\x00" + about
	last, now := n.throttles[key], time.Now()
	if !last.at.IsZero() && now.Sub(last.at) < diagnoseEvery {
		last.leftOut++
		n.throttles[key] = last
		n.mu.Unlock()
		return
	}
	n.throttles[key] = throttle{at: now}
	n.mu.Unlock()
	if about != "" {
		fields = append(fields, "about", about)
	}
	if last.leftOut > 0 {
		fields = append(fields, "repeated", last.leftOut)
	}
	n.log.Log(context.Background(), level, msg, fields...)
}

// report writes an error record and logs a diagnostic.
func (n *notes) report(msg string, fields ...any) {
	n.record(record.Error, msg, fields...)
	n.diagnose(slog.LevelError, msg, "", fields...)
}

// event reports an event of the log directory, as a record and as a diagnostic.
func (n *notes) event(e logdir.Event) {
	level, severity := record.Warn, slog.LevelWarn
	switch e.Kind {
	case logdir.Damaged, logdir.JournalDamaged, logdir.CommitsRolledBack, logdir.Emptied, logdir.DirectoryLost, logdir.KeptAside:
		level, severity = record.Error, slog.LevelError
	case logdir.Renamed:
		level, severity = record.Info, slog.LevelInfo
	}
	n.record(level, string(e.Kind), e.Fields()...)
	n.diagnose(severity, string(e.Kind), e.Path, e.Fields()...)
}

// ownBody encodes a note. Its fields are pairs of key and value, which a []slog.Attr may follow.
func ownBody(level record.Level, msg string, fields ...any) note {
	l := encode.GetLine()
	defer l.Free()
	l.Start(time.Now(), level, wire.OwnLogger, msg)
	for i := 0; i < len(fields); i += 2 {
		if attrs, ok := fields[i].([]slog.Attr); ok {
			l.Attrs(attrs)
		} else if err, ok := fields[i+1].(error); ok {
			l.Err(err)
		} else {
			l.Any(fields[i].(string), fields[i+1])
		}
	}
	return slices.Clone(l.Finish(maxRecord))
}

// take appends all records to dst.
func (n *notes) take(dst []note) []note {
	n.mu.Lock()
	defer n.mu.Unlock()
	dst = append(dst, n.waiting...)
	clear(n.waiting)
	n.waiting = n.waiting[:0]
	if n.missed > 0 {
		dst = append(dst, ownBody(record.Warn, "more happened than the collector could note", "count", n.missed))
		n.missed = 0
	}
	return dst
}

// begin puts the start record in front, followed by the notes of what the start has found. These get its time, since readers
// also bound a job by time.
func (n *notes) begin(found []note, start note) {
	for _, each := range found {
		copy(each, start[:len(jsonline.HeadOpen)+jsonline.TimeLen])
	}
	n.unshift(append([]note{start}, found...))
}

// unshift puts the records of a failed group back in front.
func (n *notes) unshift(again []note) {
	n.mu.Lock()
	n.waiting = slices.Concat(again, n.waiting)
	n.mu.Unlock()
	n.kick()
}

func (n *notes) empty() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return len(n.waiting) == 0 && n.missed == 0
}

func (n *notes) kick() {
	select {
	case n.ready <- struct{}{}:
	default:
	}
}

// This file writes the records whose seqs the collector assigns: its own, and those of foreign messages (foreign.go). So every
// line of the log has all keys, and the seqs of each run have no gaps.

// The identity of the collector's own records. Its run is new at every start, like a publisher's.
const (
	ownApp    = layout.OwnApp
	ownWorker = layout.OwnWorker
)

// maxRecord is the longest line that the collector itself makes.
const maxRecord = 256 << 10

func (w *writer) newRun(app, worker string) *run {
	return w.addRun(record.Identity{App: app, Worker: worker, Run: wire.NewRun()})
}

func (w *writer) addRun(id record.Identity) *run {
	r := &run{id: id, local: true}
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

// writeNote writes one of the collector's own records. It is committed or discarded with the group.
func (w *writer) writeNote(g *group, n note) error {
	w.counts.Own++
	return w.writeOwn(g, n, w.self)
}

// note makes a record about the run.
func (r *run) note(level record.Level, msg string, fields ...any) note {
	return ownBody(level, msg, append([]any{"of_app", r.id.App, "of_worker", r.id.Worker, "of_run", r.id.Run}, fields...)...)
}

// writeGap logs a gap record if records of a run are missing, up to the seq last.
func (w *writer) writeGap(g *group, r *run, last uint64, v decision) error {
	switch {
	case v.unseen > 0:
		return w.writeNote(g, r.note(record.Info, wire.MsgUnseen,
			"first", r.now.last+1, "last", last, "count", v.unseen, "reason", string(cmp.Or(w.origin(g), deletedFile))))
	case v.lost > 0:
		return w.writeNote(g, ownBody(record.Error, wire.MsgLost,
			"lost_app", r.id.App, "lost_worker", r.id.Worker, "lost_run", r.id.Run, "count", v.lost,
			"first", r.now.last+1, "last", last, // somewhere in first to last; drops may lie between
		))
	}
	return nil
}
