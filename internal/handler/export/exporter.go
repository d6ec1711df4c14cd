package export

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/internal/base/progress"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
)

const (
	pause       = 200 * time.Millisecond // between two looks at an idle log
	reportEvery = time.Minute            // the report is a record, and may be refused as well
	countTime   = time.Second            // for counting what is left at the end

	// Patience is how long a receiver may hold up the end of the collector without progress.
	Patience = 5 * time.Second
)

// A Sink speaks a receiver's protocol. One goroutine calls it.
type Sink interface {
	// Send makes one attempt to deliver lines of the log, given without newlines; it must not keep them. With no lines it makes
	// an empty request. An error that is an [Answer] is judged by its HTTP status.
	Send(ctx context.Context, lines [][]byte) (Result, error)
	// Dropped and Close are those of [Client].
	Dropped() bool
	Close()
}

// A Result describes one request.
type Result struct {
	Bytes    int    // on the wire; also set with an error
	Rejected int    // records of an accepted request that the receiver has left out
	Message  string // why, or a warning
}

// A Config says what is sent, and where.
type Config struct {
	Sink     Sink
	Name, To string // protocol and address, for messages
	Filter   record.Filter

	Dir, File string // the log directory, and the JSON file below it
	State     string // path of the address's state file
	ID        string // distinguishes destinations at one address
	Shared    bool   // there are several

	// Report writes to the log that records were not sent, and will not be.
	Report      func(msg string, fields ...any)
	Diagnostics *slog.Logger
}

// Stats are the numbers since the start.
type Stats struct {
	Records uint64 // that the receiver has accepted
	Bytes   uint64 // on the wire
	Refused uint64 // records that were given up
	Missed  uint64 // log files that were deleted before they were sent
	Errors  uint64 // requests that failed
	Unsent  uint64 // after Close: records left for the next start
	Failure string // of the last attempt
	Behind  time.Duration
}

// An Exporter runs from Start to Close.
type Exporter struct {
	Config
	closing chan struct{}
	done    chan struct{}
	end     context.CancelFunc

	// Of the goroutine alone, then of Close.
	tail     *reader.Tail
	read     uint64 // lines that tail has returned
	batch    batch
	limit    int // bytes of a batch
	backoff  backoff.Backoff
	window   window
	accepted time.Time // when records were last settled
	probes   int       // since then
	silences int       // requests without an answer since then

	state, saved state
	savedAt      time.Time
	unsaved      bool // the last save failed

	missed                   int // files that are reported
	reported, warned, failed time.Time

	mu        sync.Mutex
	committed layout.Place
	stats     Stats
	complete  time.Time // when the receiver last had all of the log
	final     bool      // Close was called
}

// Start begins to send. committed is how far the log is; nothing may be written to it before Start returns.
func Start(c Config, committed layout.Place) *Exporter {
	ctx, end := context.WithCancel(context.Background())
	e := &Exporter{
		Config: c, committed: committed, limit: maxBatch, backoff: backoff.Backoff{First: 100 * time.Millisecond, Max: 40 * time.Second},
		closing: make(chan struct{}), done: make(chan struct{}), end: end, complete: time.Now(),
	}
	e.load(committed)
	go func() {
		defer close(e.done)
		e.run(ctx)
	}()
	return e
}

// Committed says how far the log is. It does not wait.
func (e *Exporter) Committed(p layout.Place) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.committed = p
}

// Stats may be called by any goroutine.
func (e *Exporter) Stats() Stats {
	e.mu.Lock()
	defer e.mu.Unlock()
	s := e.stats
	s.Behind = time.Since(e.complete)
	return s
}

func (e *Exporter) update(change func(*Stats)) {
	e.mu.Lock()
	defer e.mu.Unlock()
	change(&e.stats)
}

// horizon returns how far the log is committed, and whether that is its end.
func (e *Exporter) horizon() (committed layout.Place, final bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.committed, e.final
}

func (e *Exporter) run(ctx context.Context) {
	for ctx.Err() == nil {
		committed, final := e.horizon()
		more, err := e.step(ctx, committed)
		if ctx.Err() != nil {
			return
		}
		e.diagnose(err)
		e.report()
		if time.Since(e.savedAt) >= saveEvery {
			e.save()
		}
		switch {
		case err != nil:
			if final && !temporary(err) && time.Since(e.accepted) > Patience || !e.wait(ctx, err) {
				return
			}
		case more:
		case final:
			return
		default:
			e.update(func(*Stats) { e.complete = time.Now() })
			select {
			case <-e.closing:
			case <-time.After(pause):
			}
		}
	}
}

// step settles one batch, and reports whether more may be waiting.
func (e *Exporter) step(ctx context.Context, committed layout.Place) (more bool, err error) {
	if more = len(e.batch.lines) > 0; !more {
		if more, err = e.fill(ctx, committed); err != nil && len(e.batch.lines) == 0 {
			return false, err
		}
	}
	if len(e.batch.lines) == 0 {
		err = e.probe(ctx)
	} else if err = e.deliver(ctx); err == nil {
		e.window.alive()
	}
	if err == nil {
		e.window.reached(checkpoint{e.tail.Place, e.read, time.Now()})
	} else if unreachable(err) && ctx.Err() == nil {
		e.unanswered(ctx)
		e.rewind()
	}
	return more, err
}

// fill reads the next batch, and reports false at the end of the log.
func (e *Exporter) fill(ctx context.Context, committed layout.Place) (more bool, err error) {
	b := &e.batch
	for b.buffer = b.buffer[:0]; len(b.buffer) < e.limit; e.read++ {
		line, err := e.tail.Next(ctx, committed)
		if err == io.EOF {
			return false, nil
		} else if err != nil {
			return true, err
		}
		if safe := &e.window.safe.cursor; safe.Generation == 0 { // the first record of all: a file deleted from now on is missed
			*safe = layout.Place{Generation: e.tail.Place.Generation}
			e.save()
		}
		b.buffer = append(b.buffer, line...)
		b.lines = append(b.lines, b.buffer[len(b.buffer)-len(line):])
	}
	return true, nil
}

// temporary reports whether a few seconds may cure a failure.
func temporary(err error) bool {
	status := answerOf(err).Status
	return status == http.StatusTooManyRequests || status >= http.StatusInternalServerError
}

// wait backs off after a failure. Close shortens the wait, but not below Retry-After; false means that there is no time for that.
func (e *Exporter) wait(ctx context.Context, err error) bool {
	began, wait := time.Now(), Pause(&e.backoff, err)
	select {
	case <-time.After(wait):
		return true
	case <-e.closing:
	}
	if wait = max(min(wait, Patience/5), RetryAfter(err)) - time.Since(began); wait > Patience {
		return false
	}
	select {
	case <-time.After(wait):
		return true
	case <-ctx.Done():
		return false
	}
}

// diagnose says when the export begins to fail, what changes about that, and when it recovers.
func (e *Exporter) diagnose(err error) {
	before, now := e.Stats().Failure, ""
	if err != nil {
		now = err.Error()
	}
	if now == before {
		return
	}
	e.update(func(s *Stats) { s.Failure = now })
	if err == nil {
		e.Diagnostics.Info(e.Name+" export recovered", "to", e.To)
	} else if time.Since(e.failed) >= 10*time.Second { // a rate limit fails every other request
		e.failed = time.Now()
		e.Diagnostics.Warn(e.Name+" export failed; retrying", "to", e.To, "error", err)
	}
}

// report writes to the log what was given up.
func (e *Exporter) report() {
	e.update(func(s *Stats) { s.Missed = uint64(e.tail.Missed) })
	if _, final := e.horizon(); !final && time.Since(e.reported) >= reportEvery && e.givenUp(e.Report) {
		e.state.Refused, e.state.Why, e.missed, e.reported = 0, "", e.tail.Missed, time.Now()
	}
}

func (e *Exporter) givenUp(say func(msg string, fields ...any)) (said bool) {
	if e.state.Refused > 0 {
		say("another system refused records", "to", e.To, "count", e.state.Refused, "why", e.state.Why)
	}
	if e.tail.Missed > e.missed {
		say("log files were deleted before another system had them", "to", e.To, "count", e.tail.Missed-e.missed)
	}
	return e.state.Refused > 0 || e.tail.Missed > e.missed
}

// Close sends what is committed for as long as that makes progress and ctx allows, then says how much is left for the next start.
func (e *Exporter) Close(ctx context.Context) {
	e.update(func(*Stats) { e.final = true })
	close(e.closing)
	ctx, cancel := progress.Context(ctx, Patience+pause, func() uint64 { s := e.Stats(); return s.Records + s.Refused })
	defer cancel()
	select {
	case <-e.done:
	case <-ctx.Done():
	}
	e.end()
	<-e.done
	defer e.tail.Close()
	e.Sink.Close()
	e.window.safe = e.window.newest()
	e.save()
	e.givenUp(e.Diagnostics.Error)
	if unsent, exact := e.countUnsent(); unsent > 0 || !exact {
		e.update(func(s *Stats) { s.Unsent = unsent })
		count := fmt.Sprint(unsent)
		if !exact {
			count += " or more"
		}
		e.Diagnostics.Warn(e.Name+" export is incomplete; the next start on this log directory sends the rest",
			"to", e.To, "unsent", count, "error", cmp.Or(e.Stats().Failure, "timed out"))
	}
}

func (e *Exporter) countUnsent() (n uint64, exact bool) {
	ctx, cancel := context.WithTimeout(context.Background(), countTime)
	defer cancel()
	committed, _ := e.horizon()
	for n = uint64(len(e.batch.lines)); ; n++ {
		if _, err := e.tail.Next(ctx, committed); err != nil {
			return n, err == io.EOF
		}
	}
}
