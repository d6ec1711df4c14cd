package page

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/admin/histogram"
	"github.com/logbraid/logbraid/internal/admin/overview"
	"github.com/logbraid/logbraid/internal/codec/units"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/query/aggregate"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/reader"
)

const (
	maxQueryGroups    = 20_000 // per query: the page may share its process with the writer
	maxUnbucketedRows = 50     // rows of a query without time buckets
	maxPageSize       = 1000   // records per search
)

// searchResult is the response to a search.
type searchResult struct {
	Total   int             `json:"total"`
	Offset  int             `json:"earlier"` // matches before Records; pass it as "before" to get the previous page
	Records []displayRecord `json:"records"`
	Chart   histogram.Bars  `json:"chart"`
	Notes   []string        `json:"notes"`
}

// search counts all matches, and returns the last ones before the position "before". The parameter "limit" sets how many;
// the default is 100.
func search(r *http.Request, log *reader.Log, req reader.Request) (any, error) {
	before, beforeErr := intParam(r, "before", math.MaxInt)
	limit, limitErr := intParam(r, "limit", maxRecordsPerEvent)
	if err := errors.Join(beforeErr, limitErr); err != nil {
		return nil, err
	}
	var result searchResult
	var histogram histogram.Histogram
	var err error
	last := newLineRing(min(max(limit, 1), maxPageSize), columnsOf(r))
	result.Notes, err = eachRecord(r, log, req, func(line []byte) {
		histogram.Add(line)
		result.Total++
		if result.Total <= before {
			last.add(line)
		}
	})
	result.Records, result.Offset = last.drain()
	result.Chart = chart(&histogram, req)
	return result, err
}

// chart returns the bars for a request's time range. With related records it ignores the range, which selects only the
// matches: related records may lie outside it.
func chart(h *histogram.Histogram, req reader.Request) histogram.Bars {
	if len(req.Filter.RelatedFields) > 0 {
		return h.Bars(time.Time{}, time.Time{})
	}
	return h.Bars(req.Filter.Since, req.Filter.Until)
}

func intParam(r *http.Request, name string, fallback int) (int, error) {
	given := r.URL.Query().Get(name)
	if given == "" {
		return fallback, nil
	}
	n, err := strconv.Atoi(given)
	if err != nil || n < 0 {
		return 0, errors.New(name + ": not a number of records")
	}
	return n, nil
}

// queryResult is the response to a query. Its cells are text, because JavaScript would round long numbers.
type queryResult struct {
	Columns       []string     `json:"columns"`
	NumKeyColumns int          `json:"keys"`
	Interval      int64        `json:"every"` // milliseconds; if not 0, the first column is the time
	Rows          [][]textSpan `json:"rows"`
	Notes         []string     `json:"notes"`

	SortColumn int  `json:"sort"` // the column that orders the rows
	Descending bool `json:"descending"`
}

// splitAggregates splits at the spaces and commas that are outside of brackets, but not around an operator.
func splitAggregates(text string) (functions []string) {
	const operators = "+-*/"
	for {
		text = strings.TrimLeft(text, " \t,")
		if text == "" {
			return functions
		}
		end := operandEnd(text)
		for {
			rest := strings.TrimLeft(text[end:], " \t")
			joined := rest != "" && (strings.Contains(operators, rest[:1]) || strings.Contains(operators, text[end-1:end]))
			if !joined || rest[0] == ',' {
				break
			}
			end = len(text) - len(rest) + operandEnd(rest)
		}
		functions, text = append(functions, text[:end]), text[end:]
	}
}

// operandEnd returns the end of the first word, with the brackets that follow it.
func operandEnd(text string) int {
	end := strings.IndexAny(text+" ", " \t,(")
	rest := strings.TrimLeft(text[end:], " \t")
	if !strings.HasPrefix(rest, "(") {
		return end
	}
	if closed := filter.BracketEnd(rest); closed >= 0 {
		return len(text) - len(rest) + closed
	}
	return len(text)
}

// query computes an aggregate, as "logbraid query" does. Without "every" it returns only the first rows, ordered by "sort"
// and "reverse". By default those are the largest.
func query(r *http.Request, log *reader.Log, req reader.Request) (any, error) {
	v := r.URL.Query()
	spec := aggregate.Spec{
		Funcs:     splitAggregates(strings.Join(v["func"], " ")),
		By:        v["by"],
		Every:     v.Get("every"),
		MaxGroups: maxQueryGroups,
	}
	spec.Zone, _ = zoneOf(r) // openLog has checked it
	if len(spec.Funcs) == 0 {
		spec.Funcs = []string{"count"}
	}
	if spec.Every == "" {
		spec.Sort, spec.Reverse = cmp.Or(v.Get("sort"), spec.Funcs[0]), v.Has("reverse")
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
	t := queryResult{
		Columns:       result.Columns,
		NumKeyColumns: result.NumKeyColumns,
		Interval:      every.Milliseconds(),
		Rows:          [][]textSpan{},
		Notes:         result.Notes,
	}
	t.SortColumn = max(0, slices.Index(t.Columns, spec.Sort))
	if every == 0 && !slices.Contains(t.Columns, spec.Sort) {
		t.SortColumn = q.ChartColumn()
	}
	t.Descending = (t.SortColumn >= t.NumKeyColumns) != spec.Reverse
	if n := len(result.Rows); every == 0 && n > maxUnbucketedRows {
		result.Rows = result.Rows[:maxUnbucketedRows]
		t.Notes = append(t.Notes,
			fmt.Sprintf("the %s %d of %s groups", t.describeOrder(), maxUnbucketedRows, text.FormatCount(uint64(n))))
	}
	for _, cells := range result.Rows {
		row := make([]textSpan, len(cells))
		for i, cell := range cells {
			row[i] = newCell(t.Columns[i], cell)
			if i >= t.NumKeyColumns || every != 0 || strings.HasSuffix(t.Columns[i], ")") {
				// A computed value, which no field has, gets no filter.
				row[i] = textSpan{Text: row[i].Text}
			}
			if string(cell) == "null" {
				row[i] = textSpan{}
			}
		}
		t.Rows = append(t.Rows, row)
	}
	return t, nil
}

// describeOrder names the rows that the table's order puts first.
func (r queryResult) describeOrder() string {
	switch {
	case r.SortColumn < r.NumKeyColumns && r.Descending:
		return "last"
	case r.SortColumn < r.NumKeyColumns:
		return "first"
	case r.Descending:
		return "largest"
	}
	return "smallest"
}

// recordsAround returns the context of the record that the parameters run, seq and time identify.
func recordsAround(r *http.Request, log *reader.Log, req reader.Request) (any, error) {
	seq, seqErr := strconv.ParseUint(r.URL.Query().Get("seq"), 10, 64)
	at, timeErr := time.Parse(time.RFC3339Nano, r.URL.Query().Get("time"))
	if seqErr != nil || timeErr != nil || req.Filter.Run == "" {
		return nil, errors.New("run, seq and time must identify a record")
	}
	lines := []displayRecord{}
	ref := reader.Ref{Time: at, Run: req.Filter.Run, Seq: seq}
	err := overview.ReadRecordContext(r.Context(), log, ref, 10, func(f reader.Result) error {
		if f.Notice == "" {
			l := newDisplayRecord(f.Line, math.MaxInt, nil)
			l.IsTarget = f.Match
			lines = append(lines, l)
		}
		return nil
	})
	return lines, err
}

// recordPage is a page of the history.
type recordPage struct {
	Records []displayRecord `json:"records"`
	More    bool            `json:"more"` // there may be more matches in the requested direction
}

// records returns the newest matches, or those before the bookmark "from". With "forward" it returns the oldest, or those
// after the bookmark. Unlike search, it does not read the whole log.
func (p *Page) records(r *http.Request, log *reader.Log, req reader.Request) (any, error) {
	limit, err := intParam(r, "limit", maxRecordsPerEvent)
	if err != nil {
		return nil, err
	}
	v, columns := r.URL.Query(), columnsOf(r)
	pageReq := reader.PageRequest{
		From:    v.Get("from"),
		Forward: v.Has("forward"),
		Limit:   min(limit, maxPageSize),
		Cache:   p.lastSearch.pageCacheFor(r),
	}
	page, err := log.Page(r.Context(), req, pageReq)
	result := recordPage{Records: []displayRecord{}, More: page.More}
	for _, record := range page.Records {
		l := newDisplayRecord(record.Line, maxListedTextLen, columns)
		l.Bookmark = record.Bookmark
		result.Records = append(result.Records, l)
	}
	return result, err
}

// searchCache keeps the cache of the latest search for its further pages. It keeps only one, because related values can take
// tens of megabytes.
type searchCache struct {
	query string
	pages *reader.PagingCache
}

func (c *searchCache) pageCacheFor(r *http.Request) *reader.PagingCache {
	v := r.URL.Query()
	first := v.Get("from") == ""
	v.Del("from")
	v.Del("forward")
	if first || v.Encode() != c.query || c.pages == nil {
		c.query, c.pages = v.Encode(), new(reader.PagingCache)
	}
	return c.pages
}
