// Package page is the status page of a running collector: whether every record arrives, what went wrong, who logs, and the
// log as it grows. It reads the log's files, so it cannot hold up the writer.
//
//	GET /             the page: index.html, page.css, page.js
//	GET view          server-sent events, one a second: everything but the live log
//	GET live?FILTERS  server-sent events: new records that pass the filters (live.go)
//	GET around?...    what stands around a record
//
// What a record says is never part of HTML: it travels as JSON, and page.js shows it as text.
package page

import (
	"context"
	"embed"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/query/overview"
)

//go:embed index.html page.css page.js
var files embed.FS

// A Page serves until Close.
type Page struct {
	dir   string
	watch *overview.Watch
	ctx   context.Context // ends with Close
	end   context.CancelFunc

	searching chan struct{} // has room for one search around a record
}

// Start begins to read the log of a directory. report gives the collector's numbers, and false as long as there are none.
func Start(dir string, report func() (status.Report, bool)) *Page {
	ctx, end := context.WithCancel(context.Background())
	return &Page{dir: dir, watch: overview.Start(dir, time.Now().Add(-overview.Slots*overview.Slot), report), ctx: ctx, end: end, searching: make(chan struct{}, 1)}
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
	mux.Handle("GET /", http.FileServerFS(files))
	mux.HandleFunc("GET /view", p.serveView)
	mux.HandleFunc("GET /live", p.serveLive)
	mux.HandleFunc("GET /around", p.serveAround)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", "default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; img-src 'self' data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'")
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Cache-Control", "no-cache")
		if token == "" && !localName(r.Host) {
			// Another site's name that leads here would let that site read the log.
			http.Error(w, "open this page as http://127.0.0.1 or http://localhost; a proxy must send one of them as Host", http.StatusForbidden)
			return
		}
		if token != "" && !admit(w, r, token) {
			http.Error(w, "the address needs ?token=..., which the collector has logged at its start", http.StatusForbidden)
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

func (p *Page) serveView(w http.ResponseWriter, r *http.Request) {
	s := newEvents(w)
	for s.send(p.watch.View()) == nil {
		select {
		case <-r.Context().Done():
			return
		case <-p.ctx.Done():
			return
		case <-time.After(time.Second):
		}
	}
}
