package page

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/format/units"
	"github.com/logbraid/logbraid/internal/query/aggregate"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/overview"
	"github.com/logbraid/logbraid/internal/store/reader"
)

const (
	maxGroups = 20_000 // of a query: the page may share its process with the writer
	maxBars   = 50     // rows of a query without time
	maxNotes  = 10
	scanTurn  = 100 * time.Millisecond
)

// open reads a request's filters. Times without a zone are UTC, as everything on the page.
func (p *Page) open(r *http.Request) (*reader.Log, reader.Request, error) {
	f, err := filter.SpecFromURL(r.URL.Query()).Parse(time.Now().UTC())
	if err != nil {
		return nil, reader.Request{}, err
	}
	log, err := reader.Open(p.watch.Dirs...)
	return log, reader.Request{Filter: f, Job: r.URL.Query().Get("job")}, err
}

// scan serves a question that reads the files, one request at a time.
func (p *Page) scan(answer func(*http.Request, *reader.Log, reader.Request) (any, error)) http.HandlerFunc {
	turn := make(chan struct{}, 1)
	return func(w http.ResponseWriter, r *http.Request) {
		select {
		case turn <- struct{}{}:
		case <-r.Context().Done():
			return
		}
		result, err := func() (any, error) {
			defer func() { <-turn }() // before the response: a slow browser holds up nobody
			log, req, err := p.open(r)
			if err != nil {
				return nil, err
			}
			if !p.watch.Since.IsZero() {
				req.Progress = halfTime()
			}
			return answer(r, log, req)
		}()
		if _, disk := errors.AsType[*fs.PathError](err); disk {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		} else if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
		} else {
			w.Header().Set("Content-Type", "application/json")
			_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(time.Minute))
			_ = json.NewEncoder(w).Encode(result) // fails only when the browser has gone
		}
	}
}

// halfTime makes a long scan inside a collector rest as long as it works.
func halfTime() func(done, total int64) {
	began := time.Now()
	return func(int64, int64) {
		if worked := time.Since(began); worked >= scanTurn {
			time.Sleep(min(worked, time.Second))
			began = time.Now()
		}
	}
}

// found is the answer to a search.
type found struct {
	Total   int           `json:"total"`
	Earlier int           `json:"earlier"` // matches before Records; as the parameter "before" it asks for the page before
	Records []line        `json:"records"`
	Chart   overview.Bars `json:"chart"`
	Notes   []string      `json:"notes"`
}

// search counts all matches, and returns the last ones before a position among them.
func search(r *http.Request, log *reader.Log, req reader.Request) (any, error) {
	before := math.MaxInt
	if given := r.URL.Query().Get("before"); given != "" {
		var err error
		if before, err = strconv.Atoi(given); err != nil || before < 0 {
			return nil, errors.New("before: not a number of records")
		}
	}
	result := found{Notes: []string{}}
	var histogram overview.Histogram
	var last lastLines
	err := log.Read(r.Context(), req, func(f reader.Found) error {
		if f.Missed != "" {
			result.Notes = append(result.Notes[:min(len(result.Notes), maxNotes-1)], f.Missed)
			return nil
		}
		histogram.Add(f.Line)
		if result.Total++; result.Total <= before {
			last.add(f.Line)
		}
		return nil
	})
	result.Records, result.Earlier = last.take()
	result.Chart = histogram.Bars(req.Filter.Since, req.Filter.Until)
	return result, err
}

// table is the answer to a query. Its cells are text, since JavaScript would round long numbers.
type table struct {
	Columns []string `json:"columns"`
	Keys    int      `json:"keys"`
	Every   int64    `json:"every"` // milliseconds; not 0: the first column is the time
	Rows    [][]part `json:"rows"`
	Notes   []string `json:"notes"`
}

var function = regexp.MustCompile(`[^\s,(]+(?:\s*\([^)]*\)?)?`)

// query answers as "collector query" does; without time, with the largest rows.
func query(r *http.Request, log *reader.Log, req reader.Request) (any, error) {
	v := r.URL.Query()
	spec := aggregate.Spec{Funcs: function.FindAllString(strings.Join(v["func"], " "), -1), By: v["by"], Every: v.Get("every"), MaxGroups: maxGroups}
	if len(spec.Funcs) == 0 {
		spec.Funcs = []string{"count"}
	}
	if spec.Every == "" {
		spec.Sort = spec.Funcs[0]
	}
	q, err := spec.Parse()
	if err != nil {
		return nil, err
	}
	result, err := aggregate.Run(r.Context(), log, req, q)
	if err != nil {
		return nil, err
	}
	every, _ := units.ParseDuration(spec.Every)
	t := table{Columns: result.Columns, Keys: result.Keys, Every: every.Milliseconds(), Rows: [][]part{}, Notes: result.Notes}
	if n := len(result.Rows); every == 0 && n > maxBars {
		result.Rows, t.Notes = result.Rows[:maxBars], append(t.Notes, fmt.Sprintf("the largest %d of %s groups", maxBars, text.Count(uint64(n))))
	}
	for _, cells := range result.Rows {
		row := make([]part, len(cells))
		for i, cell := range cells {
			if string(cell) == "null" {
				continue
			}
			if row[i].Text = text.Printable(text.Clip(jsonline.Text(cell), maxCondition)); i < t.Keys && every == 0 {
				row[i].Where = equals(t.Columns[i], cell)
			}
		}
		t.Rows = append(t.Rows, row)
	}
	return t, nil
}

// around answers with the context of a record, which run, seq and time name.
func around(r *http.Request, log *reader.Log, req reader.Request) (any, error) {
	seq, badSeq := strconv.ParseUint(r.URL.Query().Get("seq"), 10, 64)
	at, badTime := time.Parse(time.RFC3339Nano, r.URL.Query().Get("time"))
	if badSeq != nil || badTime != nil || req.Filter.Run == "" {
		return nil, errors.New("run, seq and time must name a record")
	}
	lines := []line{}
	err := overview.Context(r.Context(), log, reader.Ref{Time: at, Run: req.Filter.Run, Seq: seq}, 10, func(f reader.Found) error {
		if f.Missed == "" {
			l := newLine(f.Line, math.MaxInt)
			l.Match = f.Match
			lines = append(lines, l)
		}
		return nil
	})
	return lines, err
}
