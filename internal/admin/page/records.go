package page

import (
	"net/http"

	"github.com/logbraid/logbraid/internal/query/reader"
)

// recordPage is a page of the history.
type recordPage struct {
	Records []line `json:"records"`
	More    bool   `json:"more"` // there may be more matches in the requested direction
}

// records returns the newest matches, or those before the bookmark "from". With "forward" it returns the oldest, or those
// after the bookmark. Unlike search, it does not read the whole log.
func (p *Page) records(r *http.Request, log *reader.Log, req reader.Request) (any, error) {
	limit, err := number(r, "limit", maxLines)
	if err != nil {
		return nil, err
	}
	v, columns := r.URL.Query(), columnsOf(r)
	at := reader.PageRequest{From: v.Get("from"), Forward: v.Has("forward"), Limit: min(limit, maxPage), Scope: p.searched.scopeFor(r)}
	page, err := log.Page(r.Context(), req, at)
	result := recordPage{Records: []line{}, More: page.More}
	for _, record := range page.Records {
		l := newLine(record.Line, maxLive, columns)
		l.Bookmark = record.Bookmark
		result.Records = append(result.Records, l)
	}
	return result, err
}

// lastSearch caches the scope of the latest search for its further pages. It keeps only one, because related values can take
// tens of megabytes.
type lastSearch struct {
	query string
	scope *reader.PageScope
}

func (l *lastSearch) scopeFor(r *http.Request) *reader.PageScope {
	v := r.URL.Query()
	first := v.Get("from") == ""
	v.Del("from")
	v.Del("forward")
	if first || v.Encode() != l.query || l.scope == nil {
		l.query, l.scope = v.Encode(), new(reader.PageScope)
	}
	return l.scope
}
