package page

import (
	"context"
	"crypto/rand"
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
	"github.com/logbraid/logbraid/internal/query/remote"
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
	Auth    bool   // require the token on a loopback address too; other addresses always require it
	Token   string // replaces the generated token, and implies Auth
}

// NoAuthWarning is logged at startup if [Server.IsUnauthenticated] is true.
const NoAuthWarning = "every account of this machine can read the log on the status page; to require a token, set LOGBRAID_HTTP_AUTH=true, --http-auth or Config.HTTPAuth"

// A Server serves the page and the collector's other endpoints until Close.
type Server struct {
	URL    string // to open in a browser, with the token if one is needed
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
	access := accessState{Version: accessVersion, Token: rand.Text(), Address: l.Addr().String(), Auth: cfg.Auth}
	s := &Server{page: Start(log), access: access}
	// Reuse a saved token only for a single directory, because it must not grant access to others. Do not reuse it on a
	// loopback address with Auth: between two starts any local user can take the port, and a tab that was left open would
	// send them the old token.
	reuse := len(log.Dirs) == 1 && !(cfg.Auth && s.access.isLoopback())
	if saved, err := loadAccess(log.Dirs[0]); err == nil && saved.isReusable() && reuse {
		s.access.Token = saved.Token
	}
	if cfg.Token != "" {
		s.access.Token = cfg.Token
		s.access.Auth = true
		s.access.Given = true
	}
	s.URL = s.access.url("")
	mux.Handle("/", s.page.Handler(s.access.requiredToken()))
	s.http = status.Serve(l, mux)
	return s, nil
}

// URLForLog returns URL without a token that is a setting: the user knows it, and it may open a whole cluster.
func (s *Server) URLForLog() string {
	if s.access.Given {
		return remote.Name(s.URL) + "/"
	}
	return s.URL
}

// IsUnauthenticated reports whether the page needs no token.
func (s *Server) IsUnauthenticated() bool { return s.access.requiredToken() == "" }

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
