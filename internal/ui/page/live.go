package page

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/store/reader"
	"github.com/logbraid/logbraid/pkg/record"
)

// events are server-sent events: https://html.spec.whatwg.org/multipage/server-sent-events.html
type events struct {
	w  http.ResponseWriter
	rc *http.ResponseController
}

func newEvents(w http.ResponseWriter) *events {
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("X-Accel-Buffering", "no") // nginx would wait for more
	return &events{w, http.NewResponseController(w)}
}

// send writes one event. A browser that takes nothing for ten seconds is left.
func (e *events) send(v any) error {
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

const (
	// maxLines is how many records an event has: more than a person reads in the time between two.
	maxLines = 100
	// maxLive is how many bytes the live log shows of a record's text, fields and stack. Around it, they are whole.
	maxLive = 2000
)

// A line is a record in the words of "collector logs". So it cannot pass for two, or turn its text around, and long numbers
// keep their digits.
type line struct {
	Time   time.Time `json:"time"`
	Level  string    `json:"level"`
	Text   string    `json:"text"`
	Fields string    `json:"fields"`
	Stack  string    `json:"stack"`
	Run    string    `json:"run"`
	Seq    uint64    `json:"seq,string"`
}

// In a record's text with colours, time and level end with reset, and each key stands between faint and reset.
const faint, reset = "\x1b[2m", "\x1b[0m"

var noColors = strings.NewReplacer(faint, "", reset, "")

func newLine(raw []byte, most int) line {
	r, _ := record.Parse(raw) // what is no record says so in its text
	parts := strings.SplitN(string(record.AppendText(nil, raw, record.TextOptions{Color: true, Stack: true})), reset+" ", 3)
	head, stack, _ := strings.Cut(parts[len(parts)-1], "\n")
	head, fields, _ := strings.Cut(head, faint)
	return line{
		Time: r.Time, Level: r.Level.String(), Run: r.Run, Seq: r.Seq,
		Text: text.Clip(head, most), Fields: text.Clip(noColors.Replace(fields), most), Stack: text.Clip(stack, most),
	}
}

// lines is an event of the live log.
type lines struct {
	Missed  string `json:"missed"`  // says that part of the log was not read
	Skipped int    `json:"skipped"` // records before these that were too many to show
	Records []line `json:"records"`
}

func (p *Page) serveLive(w http.ResponseWriter, r *http.Request) {
	q, err := query(r.URL.Query())
	var path string
	if err == nil {
		path, err = reader.Find(p.dir)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	q.Last, q.Light = maxLines, true
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	defer context.AfterFunc(p.ctx, cancel)()
	s := newEvents(w)
	var newest [maxLines][]byte // record n is at n modulo maxLines
	n, missed, sent := 0, "", time.Time{}
	_ = reader.Follow(ctx, path, q, func(f reader.Found) error { // ends with the browser's connection
		if f.Missed != "" {
			missed = f.Missed
			return nil
		}
		newest[n%maxLines] = append(newest[n%maxLines][:0], f.Line...)
		n++
		return nil
	}, func() error {
		pause := 250 * time.Millisecond
		if n == 0 && missed == "" {
			pause = 15 * time.Second // proxies close a connection that is silent for long
		}
		if time.Since(sent) < pause {
			return nil
		}
		event := lines{Missed: missed, Skipped: max(0, n-maxLines), Records: []line{}}
		for i := event.Skipped; i < n; i++ {
			event.Records = append(event.Records, newLine(newest[i%maxLines], maxLive))
		}
		n, missed, sent = 0, "", time.Now()
		return s.send(event)
	})
}

// query reads the filters of the live log.
func query(v url.Values) (reader.Query, error) {
	var q reader.Query
	var bad [3]error
	if level := v.Get("level"); level != "" {
		q.Level, bad[0] = record.ParseLevel(level)
	}
	if worker := v.Get("worker"); worker != "" {
		q.Workers, bad[1] = record.ParsePatterns(worker)
	}
	if logger := v.Get("logger"); logger != "" {
		q.Loggers, bad[2] = record.ParsePatterns(logger)
	}
	if text := v.Get("text"); text != "" {
		q.Grep = regexp.MustCompile("(?i)" + regexp.QuoteMeta(strings.ToValidUTF8(text, "")))
	}
	return q, errors.Join(bad[:]...)
}

// serveAround answers with the records before and after one, which run, seq and time name.
func (p *Page) serveAround(w http.ResponseWriter, r *http.Request) {
	v := r.URL.Query()
	seq, err := strconv.ParseUint(v.Get("seq"), 10, 64)
	at, err2 := time.Parse(time.RFC3339Nano, v.Get("time"))
	path, err3 := reader.Find(p.dir)
	if err := errors.Join(err, err2, err3); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	select {
	case p.searching <- struct{}{}:
		defer func() { <-p.searching }()
	case <-r.Context().Done():
		return
	}
	found := []line{}
	err = reader.Around(r.Context(), path, reader.Ref{Time: at, Run: v.Get("run"), Seq: seq}, 10, func(f reader.Found) error {
		found = append(found, newLine(f.Line, math.MaxInt))
		return nil
	})
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(found) // fails only when the browser has gone
}
