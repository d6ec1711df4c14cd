package page

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/admin/overview"
	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// NormalizeAddress completes the value of LOGBRAID_HTTP. A port without a host means the loopback interface, so that an omission
// cannot expose the log to the network. "" is returned unchanged.
func NormalizeAddress(text string) (string, error) {
	if text == "" {
		return "", nil
	}
	address := text
	if !strings.Contains(address, ":") {
		address = ":" + address
	}
	host, port, err := net.SplitHostPort(address)
	if strings.Contains(text, "/") {
		err = errors.New("takes HOST:PORT or a port, not a URL")
	}
	if err == nil && port == "" {
		err = errors.New("missing port")
	}
	if err == nil {
		_, err = net.LookupPort("tcp", port)
	}
	if err != nil && !strings.ContainsAny(text, ":/") && strings.Trim(text, "0123456789") != "" {
		err = errors.New("not a port; add one to a host, as in " + text + ":9464")
	}
	if err != nil {
		return "", problem.Problem{Setting: "LOGBRAID_HTTP", Value: text, Reason: err.Error(), Example: "127.0.0.1:9464"}
	}
	if host == "" {
		host = "127.0.0.1"
	}
	return net.JoinHostPort(host, port), nil
}

// A ListenConfig configures where the page is served and who can access it.
type ListenConfig struct {
	Address string // as returned by [NormalizeAddress]
	Token   string // replaces the generated token
}

// A Server serves the page and the collector's other endpoints until Close.
type Server struct {
	Announcement
	access accessState
	page   *Page
	http   *status.Server
}

// Serve serves a collector's own page, and sets log.Since. endpoints handles the metrics, probes and stats, which need no token.
func Serve(cfg ListenConfig, log overview.Config, endpoints http.Handler) (*Server, error) {
	mux := http.NewServeMux()
	for _, path := range []string{"/metrics", "/livez", "/readyz", "/healthz", "/stats"} {
		mux.Handle(path, endpoints)
	}
	log.Since = time.Now().Add(-overview.Lookback)
	return serve(cfg, log, mux)
}

// ServeDirs serves the page for the whole log in dirs, and writes only the index there. ctx cancels their verification,
// and the probing of URLs.
func ServeDirs(ctx context.Context, cfg ListenConfig, dirs []string) (*Server, error) {
	if _, err := reader.Open(dirs...); err != nil {
		return nil, err
	}
	availability := overview.ProbePages(ctx, dirs)
	log := overview.Config{Dirs: dirs, Report: availability.NewReportFunc(ctx), Availability: availability}
	return serve(cfg, log, http.NewServeMux())
}

func serve(cfg ListenConfig, log overview.Config, mux *http.ServeMux) (*Server, error) {
	l, err := net.Listen("tcp", cfg.Address)
	if err != nil {
		return nil, fmt.Errorf("serve the status page: %w; choose another address with --http", err)
	}
	var saved accessState
	if len(log.Dirs) == 1 { // a directory's token must not grant access to others
		saved, _ = loadAccess(log.Dirs[0]) // without it the page gets a new token
	}
	s := &Server{page: Start(log), access: newAccess(l.Addr().String(), cfg.Token, saved)}
	s.Announcement = Announcement{URL: s.access.url(""), Given: s.access.Given}
	if s.page.sharesWriterProcess() || s.access.Token == saved.Token {
		s.Dir = log.Dirs[0]
	}
	mux.Handle("/", s.page.Handler(s.access.Token))
	s.http = status.Serve(l, mux)
	return s, nil
}

// SaveAccess saves the address and token in the log directory, for the next start and for [LoadURL]. The caller must hold the
// directory's lock.
func (s *Server) SaveAccess() error {
	return statefile.SaveJSON(layout.StatePath(s.page.watcher.Dirs[0], layout.StatusPageFile), s.access, statefile.ModePrivate)
}

// Close stops the server and all responses in progress.
func (s *Server) Close() error {
	s.page.Close()
	return s.http.Close()
}
