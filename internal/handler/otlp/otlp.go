// Package otlp sends a log on to other systems, by the OpenTelemetry protocol over HTTP.
//
// An Exporter reads the log's files, so a server that is away or slow holds up nothing: it gets the rest later, also after a
// restart. Each record carries a log.record.uid, by which one that comes twice can be told.
//
//	otlp.go     read, send, try again
//	place.go    how far the log was sent, over restarts
//	request.go  records as the protocol has them
//	client.go   a request, and what the server's answer means
package otlp

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"os"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/internal/store/reader"
	"github.com/logbraid/logbraid/pkg/record"
)

const (
	maxRequest = 2 << 20 // bytes before compression; servers take at least 4 MiB
	pause      = 200 * time.Millisecond
	firstRetry = 100 * time.Millisecond
	lastRetry  = time.Minute
	tellEvery  = time.Minute // what was not sent: the record that tells it may be refused as well
)

// A Config says what is sent, and where.
type Config struct {
	URL    string // http or https
	Header http.Header
	Filter record.Filter
	Log    string // path of the log's JSON file
	State  string // path of the file that keeps the place

	// Report tells in the log that records were not sent, and will not be.
	Report func(msg string, fields ...any)
	// Diagnostics gets what the server has against us.
	Diagnostics *slog.Logger

	transport http.RoundTripper // nil: the network; for tests
}

// Stats are the numbers since the start.
type Stats struct {
	Records uint64 // that the server has taken
	Bytes   uint64 // sent, compressed
	Refused uint64 // records that the server does not want
	Missed  uint64 // log files that were deleted before they were sent
	Errors  uint64 // attempts that failed
	Behind  time.Duration
}

// An Exporter runs from Start to Close.
type Exporter struct {
	Config
	client  *client
	closing chan struct{}
	done    chan struct{}
	end     context.CancelFunc

	// Of the goroutine alone.
	tail    *reader.Tail
	request request
	more    bool // there is more in the log than in the request
	state   *os.File
	safe    logdir.Place // as it stands in state
	next    logdir.Place // what safe will be
	marked  time.Time    // when next was there
	taken   time.Time    // when the server last took records
	trouble string       // of the last attempt; "": it was taken
	retry   time.Duration
	refused int // records that were, and are not told yet
	why     string
	missed  int // files that were, and are told
	told    time.Time

	mu        sync.Mutex
	committed logdir.Place
	stats     Stats
	complete  time.Time // when the server last had all of the log
}

// Start begins to send. committed is how far the log is; nothing may be written to it before Start returns.
func Start(c Config, committed logdir.Place) *Exporter {
	ctx, end := context.WithCancel(context.Background())
	e := &Exporter{
		Config: c, client: newClient(c), committed: committed, retry: firstRetry,
		closing: make(chan struct{}), done: make(chan struct{}), end: end, complete: time.Now(),
	}
	e.load(committed)
	go func() {
		defer close(e.done)
		e.run(ctx)
		e.tail.Close()
		e.state.Close()
	}()
	return e
}

// Committed tells how far the log is. It does not wait.
func (e *Exporter) Committed(p logdir.Place) {
	e.mu.Lock()
	e.committed = p
	e.mu.Unlock()
}

// Stats may be called by any goroutine.
func (e *Exporter) Stats() Stats {
	e.mu.Lock()
	defer e.mu.Unlock()
	s := e.stats
	s.Behind = time.Since(e.complete)
	return s
}

// Close sends what is committed, as long as the server takes it and ctx allows. The next start sends the rest.
func (e *Exporter) Close(ctx context.Context) {
	close(e.closing)
	select {
	case <-e.done:
	case <-ctx.Done():
	}
	e.end()
	<-e.done
}

func (e *Exporter) run(ctx context.Context) {
	for last := false; ctx.Err() == nil; {
		err := e.fill(ctx)
		if err != nil && ctx.Err() == nil {
			e.Diagnostics.Warn("cannot read the log to send it on", "to", e.URL, "error", err)
		}
		if !e.deliver(ctx) {
			return
		}
		e.tell()
		if e.mark(last && !e.more); e.more {
			continue
		}
		if last {
			return
		}
		wait := pause
		if err != nil {
			wait = lastRetry
		} else {
			e.mu.Lock()
			e.complete = time.Now()
			e.mu.Unlock()
		}
		select {
		case <-e.closing:
			last = true
		case <-time.After(wait):
		}
	}
}

// fill makes the next request.
func (e *Exporter) fill(ctx context.Context) error {
	e.mu.Lock()
	committed := e.committed
	e.mu.Unlock()
	e.request.reset()
	defer e.request.finish()
	for e.more = true; len(e.request.b) < maxRequest; {
		line, err := e.tail.Next(ctx, committed)
		if e.more = err == nil; err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
		if e.safe.Generation == 0 { // the first record of all: a file that is deleted from now on is missed
			e.next = logdir.Place{Generation: e.tail.Place.Generation}
			e.note(e.next)
		}
		e.request.add(line)
	}
	return nil
}

// deliver sends the request until it is answered; an empty one only while the server may forget what it has taken last. It returns
// false when that fails while the exporter is closing.
func (e *Exporter) deliver(ctx context.Context) bool {
	for e.request.records > 0 || time.Since(e.taken) < memory {
		a, err := e.client.send(ctx, &e.request)
		if e.count(a, err); err == nil {
			return true
		}
		wait := max(e.retry, a.wait)
		e.retry = min(2*e.retry, lastRetry)
		select {
		case <-ctx.Done():
			return false
		case <-e.closing:
			return false
		case <-time.After(wait):
		}
		if a.why == "" { // nobody answered: the server may have been killed
			e.back()
			_ = e.fill(ctx) // an error comes again when the rest is read
		}
	}
	return true
}

// count notes what became of an attempt.
func (e *Exporter) count(a answer, err error) {
	e.mu.Lock()
	e.stats.Bytes += uint64(a.sent)
	if err != nil {
		e.stats.Errors++
	} else {
		e.stats.Records += uint64(e.request.records - a.refused)
		e.stats.Refused += uint64(a.refused)
	}
	e.mu.Unlock()
	if err != nil {
		if err.Error() != e.trouble {
			e.trouble = err.Error()
			e.Diagnostics.Warn("cannot send the log on; it is tried again until it works", "to", e.URL, "error", err)
		}
		return
	}
	if e.trouble != "" {
		e.trouble = ""
		e.Diagnostics.Info("sending the log on again", "to", e.URL)
	}
	e.retry = firstRetry
	if e.request.records > 0 {
		e.taken = time.Now()
	}
	if a.refused > 0 {
		e.refused, e.why = e.refused+a.refused, a.why
	}
}

// tell tells what was not sent and will not be.
func (e *Exporter) tell() {
	e.mu.Lock()
	e.stats.Missed = uint64(e.tail.Missed)
	e.mu.Unlock()
	missed := e.tail.Missed - e.missed
	if e.refused+missed == 0 || time.Since(e.told) < tellEvery {
		return
	}
	if e.refused > 0 {
		e.Report("another system refused records", "to", e.URL, "count", e.refused, "why", e.why)
	}
	if missed > 0 {
		e.Report("log files were deleted before another system had them", "to", e.URL, "count", missed)
	}
	e.refused, e.missed, e.told = 0, e.tail.Missed, time.Now()
}
