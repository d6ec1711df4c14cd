package page

import (
	"net/http"

	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/reader"
)

// recordPage is a page of the history.
type recordPage struct {
	Records []line `json:"records"`
	More    bool   `json:"more"` // there may be matches beyond them, in the direction that was asked for
}

// records answers with the newest matches, or those before the bookmark "from". With "forward" it answers with the oldest, or
// those after it. Unlike search it does not read the whole log.
func (p *Page) records(r *http.Request, log *reader.Log, req reader.Request) (any, error) {
	limit, err := number(r, "limit", maxLines)
	if err != nil {
		return nil, err
	}
	req, err = p.relation.resolve(r, log, req)
	if err != nil {
		return nil, err
	}
	v, columns := r.URL.Query(), columnsOf(r)
	page, err := log.Page(r.Context(), req, reader.PageRequest{From: v.Get("from"), Forward: v.Has("forward"), Limit: min(limit, maxPage)})
	result := recordPage{Records: []line{}, More: page.More}
	for _, record := range page.Records {
		l := newLine(record.Line, maxLive, columns)
		l.Bookmark = record.Bookmark
		result.Records = append(result.Records, l)
	}
	return result, err
}

// lastRelation remembers the latest search for related records, so that its further pages do not repeat it. It keeps only one,
// since that can take tens of megabytes.
type lastRelation struct {
	query  string
	filter filter.Filter
}

func (l *lastRelation) resolve(r *http.Request, log *reader.Log, req reader.Request) (reader.Request, error) {
	if req.Filter.Related == "" {
		return req, nil
	}
	v := r.URL.Query()
	further := v.Has("from")
	v.Del("from")
	v.Del("forward")
	if further && v.Encode() == l.query {
		req.Filter = l.filter
		return req, nil
	}
	req, _, err := log.Relate(r.Context(), req) // counts has the notes
	if err == nil {
		l.query, l.filter = v.Encode(), req.Filter
	}
	return req, err
}
