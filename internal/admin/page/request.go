package page

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/admin/overview"
	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/format/timezone"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/aggregate"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/query/remote"
	"github.com/logbraid/logbraid/pkg/record"
)

const (
	maxNotes      = 10
	maxColumns    = 20
	scanTimeSlice = 100 * time.Millisecond
)

// zoneOf returns the time zone that a request names in "tz", or UTC.
func zoneOf(r *http.Request) (*time.Location, error) {
	name := cmp.Or(r.URL.Query().Get("tz"), "UTC")
	zone, err := timezone.Load(name)
	if err != nil {
		return nil, problem.Problem{Setting: "tz", Value: name, Reason: err.Error()}
	}
	return zone, nil
}

// openLog parses a request's filters and opens the available parts. Times without an offset are in the request's zone.
// progress may be nil.
func (p *Page) openLog(
	r *http.Request, parts overview.Parts, progress func(done, total int64),
) (*reader.Log, reader.Request, error) {
	v := r.URL.Query()
	zone, err := zoneOf(r)
	if err != nil {
		return nil, reader.Request{}, err
	}
	spec := filter.SpecFromURL(v)
	spec.MaxLookupKeys, spec.LimitAdvice = maxQueryGroups, limitAdvice("query")
	f, err := spec.Parse(timezone.Now(zone))
	if err != nil {
		return nil, reader.Request{}, err
	}
	if slices.Contains(columnsOf(r), wire.JobField) {
		f = f.WithOutputFields(wire.JobField)
	}
	req := reader.Request{
		Selection:   reader.Selection{Filter: f, Job: v.Get("job"), JobApps: f.Apps},
		ReadOptions: reader.ReadOptions{Progress: progress},
	}
	if v.Get("tz") != "" {
		req.TimeZone = zone
	}
	if p.sharesWriterProcess() {
		req.Progress = withPacing(r.Context(), progress)
	}
	log, err := parts.Open()
	if id := v.Get("row"); id != "" && err == nil {
		req.Filter, err = aggregate.RowFilter(r.Context(), log, req.Filter, aggregate.TableRowRef{Key: v["table"], ID: id})
	} else if id := v.Get("group"); id != "" && err == nil {
		req, err = p.groupFilters.narrow(r.Context(), log, req, id)
	}
	return log, req, err
}

// columnsOf returns the fields that a request wants as columns.
func columnsOf(r *http.Request) []string {
	names := r.URL.Query()["column"]
	return names[:min(len(names), maxColumns)]
}

// groupPredicates caches the record predicate for each group ID. Finding it means reading the log, and every panel needs it.
type groupPredicates struct {
	mu   sync.Mutex
	byID map[string]func([]byte) bool
}

func (g *groupPredicates) narrow(ctx context.Context, log *reader.Log, req reader.Request, id string) (reader.Request, error) {
	g.mu.Lock()
	req.Filter.CustomMatch = g.byID[id]
	req.Filter.Level = cmp.Or(req.Filter.Level, record.Warn)
	g.mu.Unlock()
	if req.Filter.CustomMatch != nil {
		return req, nil
	}
	req, err := groups.NarrowToGroup(ctx, log, req, id)
	if err != nil {
		return req, err
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.byID == nil || len(g.byID) >= 8 {
		g.byID = map[string]func([]byte) bool{}
	}
	g.byID[id] = req.Filter.CustomMatch
	return req, nil
}

// A scanFunc computes a route's response from the log files.
type scanFunc func(*http.Request, *reader.Log, reader.Request) (any, error)

// A scanLock lets the routes that share it read one at a time. It is a channel, so that waiting can be cancelled.
type scanLock chan struct{}

func newScanLock() scanLock { return make(scanLock, 1) }

func (l scanLock) acquire(ctx context.Context) error {
	select {
	case l <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (l scanLock) release() { <-l }

// scanHandler returns a handler that runs compute while it holds lock, and sends the result as JSON.
func (p *Page) scanHandler(lock scanLock, compute scanFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		read := func(progress func(done, total int64)) (any, error) {
			if err := lock.acquire(r.Context()); err != nil {
				return nil, err
			}
			defer lock.release() // before responding, so that a slow browser blocks no other request
			parts := p.watcher.Availability.Parts()
			log, req, err := p.openLog(r, parts, progress)
			if err != nil {
				return nil, err
			}
			result, err := compute(r, log, req)
			if err != nil {
				return result, err
			}
			add := func(notes []string) []string { return withLosses(r, log, req, append(notes, parts.Notes()...)) }
			return withNotes(result, add), nil
		}
		if r.URL.Query().Has("progress") {
			withProgress(w, read)
			return
		}
		result, err := read(nil)
		if err != nil {
			writeError(w, err)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(time.Minute))
		_ = json.NewEncoder(w).Encode(result) // fails only if the browser has disconnected
	}
}

// withLosses puts the notes on the losses that concern a request before those of its read. A live page asks only for the newest
// records.
func withLosses(r *http.Request, log *reader.Log, req reader.Request, notes []string) []string {
	if r.URL.Query().Has("live") {
		return notes
	}
	losses := slices.DeleteFunc(log.LossNotes(r.Context(), req), func(note string) bool { return slices.Contains(notes, note) })
	return slices.Insert(notes, 0, losses...)
}

// withNotes adds notes to a result that has a place for them. For the others the page has the view's notice.
func withNotes(result any, add func(notes []string) []string) any {
	switch r := result.(type) {
	case searchResult:
		r.Notes = add(r.Notes)
		return r
	case queryResult:
		r.Notes = add(r.Notes)
		return r
	case tableResult:
		r.Notes = add(r.Notes)
		return r
	case summary:
		r.Notes = add(r.Notes)
		return r
	case timelineResult:
		r.Notes = add(r.Notes)
		return r
	}
	return result
}

func writeError(w http.ResponseWriter, err error) {
	if _, disk := errors.AsType[*fs.PathError](err); disk {
		http.Error(w, err.Error(), http.StatusInternalServerError)
	} else if errors.Is(err, remote.ErrUnavailable) {
		http.Error(w, err.Error(), http.StatusBadGateway)
	} else {
		http.Error(w, err.Error(), http.StatusBadRequest)
	}
}

// withPacing returns a progress callback that paces a scan by a [scanBudget] of its own. It also calls progress, unless that
// is nil.
func withPacing(ctx context.Context, progress func(done, total int64)) func(done, total int64) {
	neverIdle := func() time.Duration { return 0 }
	pace := new(scanBudget).newPacer(ctx, neverIdle)
	return func(done, total int64) {
		if progress != nil {
			progress(done, total)
		}
		pace()
	}
}

const progressInterval = 250 * time.Millisecond

// A progressEvent is one event of the response to a request with the parameter "progress". The last one has Result or
// Error.
type progressEvent struct {
	Percent int64  `json:"percent"` // of the files that are being read
	Result  any    `json:"answer,omitempty"`
	Error   string `json:"problem,omitempty"`
}

// withProgress responds with events: the progress of read, and then its result. Another goroutine sends the progress, so
// that a slow browser does not delay the read.
func withProgress(w http.ResponseWriter, read func(progress func(done, total int64)) (any, error)) {
	events := newEventStream(w)
	var percent atomic.Int64
	answer, err := func() (any, error) {
		var reporter sync.WaitGroup
		finished := make(chan struct{})
		defer reporter.Wait()
		defer close(finished)
		reporter.Go(func() {
			for {
				select {
				case <-finished:
					return
				case <-time.After(progressInterval):
					_ = events.send(progressEvent{Percent: percent.Load()}) // a disconnect cancels the request
				}
			}
		})
		return read(func(done, total int64) { percent.Store(100 * done / max(1, total)) })
	}()
	last := progressEvent{Percent: 100, Result: answer}
	if err != nil {
		last = progressEvent{Error: err.Error()}
	}
	_ = events.send(last)
}
