package collector

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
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
