package collector

import (
	"context"
	"io"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/base/diagnostics"
	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/base/ratelimit"
	"github.com/logbraid/logbraid/internal/base/wakeup"
	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/pkg/record"
)

// A reporter takes the collector's messages about itself: it started, a file was damaged, the disk was full. Those that concern the
// log become records, which wait for the next group. Diagnostics go to the injected logger at once. An event that is both
// appears once on a console that the default logger also writes to: as the diagnostic, which needs no commit. It is safe for
// concurrent use.
type reporter struct {
	ready      chan struct{} // holds a token while there may be a record to take
	log        *slog.Logger
	consoleErr io.Writer // of console://stderr

	mu        sync.Mutex
	waiting   []collectorRecord
	dropped   int // not kept because too many were waiting
	throttles map[string]throttle
}

const maxPendingReports = 1000

// A throttle limits one diagnostic, and counts how often it was suppressed since it was last logged.
type throttle struct {
	limiter    ratelimit.Limiter
	suppressed int
}

// logThrottleInterval is the minimum interval between two equal diagnostics, whose cause may recur with every message.
const logThrottleInterval = 10 * time.Second

func newReporter(log *slog.Logger) *reporter {
	return &reporter{ready: make(chan struct{}, 1), log: log, throttles: make(map[string]throttle)}
}

// queueRecord puts a record into the log. Fields are pairs of key and value.
func (r *reporter) queueRecord(level record.Level, msg string, fields ...any) {
	r.queue(newCollectorRecord(level, msg, fields...))
}

func (r *reporter) queue(rec collectorRecord) {
	r.mu.Lock()
	if len(r.waiting) >= maxPendingReports {
		r.dropped++
	} else {
		r.waiting = append(r.waiting, rec)
	}
	r.mu.Unlock()
	r.notify()
}

// shows reports whether diagnostics of that level appear among the lines of console://stderr.
func (r *reporter) shows(level slog.Level) bool { return diagnostics.Shows(r.log, level, r.consoleErr) }

// logThrottled logs to the injected logger, rate-limited per msg and scope, so that one handler's errors do not suppress another's.
// It reports whether the console has the event now.
func (r *reporter) logThrottled(level slog.Level, msg, scope string, fields ...any) (shown bool) {
	return r.logThrottledContext(context.Background(), level, msg, scope, fields...)
}

func (r *reporter) logThrottledContext(ctx context.Context, level slog.Level, msg, scope string, fields ...any) (shown bool) {
	r.mu.Lock()
	key := msg + "\x00" + scope
	last := r.throttles[key]
	if !last.limiter.Allow(logThrottleInterval) {
		last.suppressed++
		r.throttles[key] = last
		r.mu.Unlock()
		return false
	}
	r.throttles[key] = throttle{limiter: last.limiter}
	r.mu.Unlock()
	if scope != "" {
		fields = append(fields, "about", scope)
	}
	if last.suppressed > 0 {
		fields = append(fields, "repeated", last.suppressed)
	}
	r.log.Log(ctx, level, msg, fields...)
	return r.shows(level)
}

// reportError writes an error record and logs a diagnostic.
func (r *reporter) reportError(msg string, fields ...any) {
	shown := r.logThrottled(slog.LevelError, msg, "", fields...)
	r.queue(newCollectorRecord(record.Error, msg, fields...).shownIf(shown))
}

// reportDirEvent reports an event of the log directory, as a record and as a diagnostic.
func (r *reporter) reportDirEvent(e logdir.Event) {
	level, severity := record.Warn, slog.LevelWarn
	note := diagnostics.Note{Omit: e.FollowsDeleted}
	switch e.Kind {
	case logdir.Damaged, logdir.JournalDamaged, logdir.CommitsRolledBack, logdir.Truncated, logdir.DirectoryLost, logdir.Quarantined:
		level, severity = record.Error, slog.LevelError
	case logdir.Deleted:
		note.Msg = string(e.Kind) + "; writing continues in a new one"
		note.Do = program.RewriteCommands("logbraid verify shows whether the log is still complete")
	case logdir.Renamed:
		level, severity = record.Info, slog.LevelInfo
	case logdir.Rebuilt:
		if e.Err == nil { // not urgent, and a job's console shows the record
			severity = slog.LevelInfo
		}
	}
	shown := r.logThrottledContext(note.In(context.Background()), severity, string(e.Kind), e.Path, e.Fields()...)
	r.queue(newCollectorRecord(level, string(e.Kind), e.Fields()...).shownIf(shown))
}

// take appends all records to dst.
func (r *reporter) take(dst []collectorRecord) []collectorRecord {
	r.mu.Lock()
	defer r.mu.Unlock()
	dst = append(dst, r.waiting...)
	clear(r.waiting)
	r.waiting = r.waiting[:0]
	if r.dropped > 0 {
		dst = append(dst, newCollectorRecord(record.Warn, "more happened than the collector could note", "count", r.dropped))
		r.dropped = 0
	}
	return dst
}

// prependStartRecord puts the start record in front, followed by the records of what the start has found. These get
// its time, since readers also bound a job by time.
func (r *reporter) prependStartRecord(found []collectorRecord, start collectorRecord) {
	records := []collectorRecord{start}
	for _, each := range found {
		records = append(records, each.encodedAt(start.time))
	}
	r.pushFront(records)
}

// pushFront puts the records of a failed group back in front.
func (r *reporter) pushFront(records []collectorRecord) {
	r.mu.Lock()
	r.waiting = slices.Concat(records, r.waiting)
	r.mu.Unlock()
	r.notify()
}

func (r *reporter) empty() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.waiting) == 0 && r.dropped == 0
}

func (r *reporter) notify() { wakeup.Send(r.ready) }
