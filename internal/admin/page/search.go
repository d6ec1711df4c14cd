package page

import (
	"errors"
	"math"
	"net/http"
	"strconv"
	"time"

	"github.com/logbraid/logbraid/internal/admin/histogram"
	"github.com/logbraid/logbraid/internal/query/reader"
)

const maxPageSize = 1000 // records per search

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
