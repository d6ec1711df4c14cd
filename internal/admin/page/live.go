package page

import (
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"github.com/logbraid/logbraid/internal/admin/overview"
	"github.com/logbraid/logbraid/internal/query/reader"
)

// An eventStream writes server-sent events: https://html.spec.whatwg.org/multipage/server-sent-events.html
type eventStream struct {
	w  http.ResponseWriter
	rc *http.ResponseController
}

func newEventStream(w http.ResponseWriter) *eventStream {
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("X-Accel-Buffering", "no") // otherwise nginx buffers the stream
	return &eventStream{w, http.NewResponseController(w)}
}

// send writes one event. It fails if the write to the browser blocks for ten seconds.
func (e *eventStream) send(v any) error {
	text, err := json.Marshal(v)
	if err != nil {
		return err
	}
	if err := e.rc.SetWriteDeadline(time.Now().Add(10 * time.Second)); err != nil {
		return err
	}
	if _, err := fmt.Fprintf(e.w, "data: %s\n\n", text); err != nil {
		return err
	}
	return e.rc.Flush()
}

// maxWorkers is how many workers a view includes: the first ones in the requested order.
const maxWorkers = 500

// A viewEvent is an event of the view. The browser repeats its searches when MissingParts changes.
type viewEvent struct {
	overview.View
	MissingParts []string `json:"missing_parts,omitempty"`
	MarkCommand  string   `json:"mark_command,omitempty"`
}

func (p *Page) serveView(w http.ResponseWriter, r *http.Request) {
	markCommand := overview.MarkCommand(p.watcher.Dirs)
	for s := newEventStream(w); ; {
		v := p.watcher.View()
		if order := r.URL.Query().Get("sort"); order != "" {
			v.Workers = overview.SortWorkers(v.Workers, order)
		}
		v.Workers = v.Workers[:min(len(v.Workers), maxWorkers)]
		if s.send(viewEvent{v, p.watcher.Availability.Parts().Missing, markCommand}) != nil {
			return
		}
		select {
		case <-r.Context().Done():
			return
		case <-time.After(time.Second):
		}
	}
}

// maxRecordsPerEvent is the most records in an event. That is more than a person can read between two events.
const maxRecordsPerEvent = 100

// lineRing is a ring buffer of the most recent records.
type lineRing struct {
	raw     [][]byte // record n is at n modulo its length
	n       int
	columns []string
}

func newLineRing(limit int, columns []string) *lineRing {
	return &lineRing{raw: make([][]byte, limit), columns: columns}
}

func (l *lineRing) add(raw []byte) {
	at := l.n % len(l.raw)
	l.raw[at] = append(l.raw[at][:0], raw...)
	l.n++
}

// drain empties the buffer. It returns the records and how many earlier ones were overwritten.
func (l *lineRing) drain() (records []displayRecord, skipped int) {
	records, skipped = []displayRecord{}, max(0, l.n-len(l.raw))
	for i := skipped; i < l.n; i++ {
		records = append(records, newDisplayRecord(l.raw[i%len(l.raw)], maxListedTextLen, l.columns))
	}
	l.n = 0
	clear(l.raw)
	return records, skipped
}

// liveEvent is an event of the live log.
type liveEvent struct {
	Notice  string          `json:"missed"`  // set if part of the log was not read
	Skipped int             `json:"skipped"` // earlier records that did not fit into the event
	Records []displayRecord `json:"records"`
}

func (p *Page) serveLive(w http.ResponseWriter, r *http.Request) {
	parts := p.watcher.Availability.Parts()
	ctx, cancel := parts.UntilChange(r.Context()) // the browser then reconnects
	defer cancel()
	log, req, err := p.openLog(r, parts, nil)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	req.Last, req.Throttled, req.Progress = maxRecordsPerEvent, true, nil
	s := newEventStream(w)
	last := newLineRing(maxRecordsPerEvent, columnsOf(r))
	notice, sent := "", time.Time{}
	err = log.Follow(ctx, req, func(f reader.Result) error { // ends with the browser's connection
		if f.Notice != "" {
			notice = f.Notice
		} else {
			last.add(f.Line)
		}
		return nil
	}, func() error {
		pause := 250 * time.Millisecond
		if last.n == 0 && notice == "" {
			pause = 15 * time.Second // heartbeat: proxies close idle connections
		}
		if time.Since(sent) < pause {
			return nil
		}
		event := liveEvent{Notice: notice}
		event.Records, event.Skipped = last.drain()
		notice, sent = "", time.Now()
		return s.send(event)
	})
	if err != nil && ctx.Err() == nil && sent.IsZero() {
		http.Error(w, err.Error(), http.StatusBadRequest)
	}
}
