// Package page is the status page of a running or finished log: a log viewer under the verdict, with error groups, workers, fields
// and a timeline of runs. It reads the log's files, so it cannot hold up the writer.
//
//	GET /                  the page: the files of static/, where page.js lists the scripts
//	GET view               server-sent events, one a second: the verdict, and the last minutes without a filter (live.go)
//	GET live?FILTERS       server-sent events: new records that pass the filters
//	GET records?FILTERS    the history: a page of matches, by position (records.go)
//	GET search?FILTERS     a page of matches by number, with their count and chart (search.go)
//	GET query?FILTERS      an aggregate of the matches
//	GET around?...         the context of a record
//	GET summary?FILTERS    error groups and fields of the matches (summary.go)
//	GET counts?FILTERS     the same without the fields, which take most of the time
//	GET runs?FILTERS       their workers and runs
//	GET jobs               the jobs of the log
//	GET tasks              the oldest open tasks, which the workers are asked for (tasks.go)
//	GET endings?FILTERS    the jobs that failed, were killed or died, as sentences
//	GET download?FILTERS   the matches as a file (download.go)
//
// FILTERS are named as the flags of "logbraid logs" are (request.go). With the parameter "progress", a route that answers with
// JSON sends events instead (progress.go).
//
// What a record says is never part of HTML: it travels as JSON, and the scripts show it as text.
package page

import (
	"context"
	"embed"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"strings"

	"github.com/logbraid/logbraid/internal/admin/overview"
	"github.com/logbraid/logbraid/internal/base/program"
)

//go:embed static
var files embed.FS

// A Page serves until Close.
type Page struct {
	watch *overview.Watch
	ctx   context.Context // ends with Close
	end   context.CancelFunc

	groups  groupTests
	tasks   taskCache
	readers chan struct{} // a token for each open stream or search

	paging   turn
	searched lastSearch // belongs to the holder of paging
}

// maxReaders bounds the memory: a live tail takes about 1 MB. A visible tab has two streams.
const maxReaders = 48

// Start begins to read a log.
func Start(log overview.Config) *Page {
	ctx, end := context.WithCancel(context.Background())
	return &Page{watch: log.Start(), ctx: ctx, end: end, readers: make(chan struct{}, maxReaders), paging: newTurn()}
}

// Close ends the reading, and what is being sent to browsers.
func (p *Page) Close() {
	p.end()
	p.watch.Close()
}

// Handler serves the page. With a token it serves only those who have it: it stands in the first address that is opened, as
// ?token=..., and then in a cookie.
func (p *Page) Handler(token string) http.Handler {
	mux := http.NewServeMux()
	static, _ := fs.Sub(files, "static") // it is there
	mux.Handle("GET /", http.FileServerFS(static))
	panels := newTurn()
	for path, serve := range map[string]http.HandlerFunc{
		"/view": p.serveView, "/live": p.serveLive, "/download": p.serveDownload, "/tasks": p.serveTasks,
		"/search": p.scan(newTurn(), search), "/query": p.scan(newTurn(), query), "/around": p.scan(newTurn(), around),
		"/summary": p.scan(panels, summarize), "/runs": p.scan(panels, timeline), "/jobs": p.scan(newTurn(), jobs),
		"/endings": p.scan(newTurn(), endings), "/records": p.scan(p.paging, p.records), "/counts": p.scan(newTurn(), counts),
	} {
		mux.Handle("GET "+path, p.limited(serve))
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", "default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; img-src 'self' data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'")
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Cache-Control", "no-cache")
		if strings.HasSuffix(r.URL.Path, ".js") { // browsers refuse a module of another type, which Windows's registry may name
			h.Set("Content-Type", "text/javascript; charset=utf-8")
		}
		if token == "" && !localName(r.Host) {
			// Another site's name that leads here would let that site read the log.
			http.Error(w, "open this page as http://127.0.0.1 or http://localhost; a proxy must send one of them as Host", http.StatusForbidden)
			return
		}
		if token != "" && !admit(w, r, token) {
			http.Error(w, program.Hint(`the address needs ?token=...; "logbraid page" prints it`), http.StatusForbidden)
			return
		}
		mux.ServeHTTP(w, r)
	})
}

func localName(host string) bool {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	return strings.EqualFold(host, "localhost") || net.ParseIP(strings.Trim(host, "[]")) != nil
}

// limited refuses a request beyond maxReaders, and ends the others with Close.
func (p *Page) limited(serve http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		select {
		case p.readers <- struct{}{}:
			defer func() { <-p.readers }()
		default:
			w.Header().Set("Retry-After", "5")
			http.Error(w, fmt.Sprintf(program.Hint(`too many viewers: the limit is %d streams and searches; close a tab, or start "logbraid serve"`), maxReaders), http.StatusServiceUnavailable)
			return
		}
		ctx, cancel := context.WithCancel(r.Context())
		defer cancel()
		defer context.AfterFunc(p.ctx, cancel)()
		serve(w, r.WithContext(ctx))
	}
}
