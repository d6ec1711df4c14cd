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

	"github.com/logbraid/logbraid/internal/admin/problem"
	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/handler/export"
	"github.com/logbraid/logbraid/internal/query/overview"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/reader"
)

// Address completes what LOGBRAID_HTTP holds: a port alone is on the loopback interface, so that nobody shows their log to the
// network by leaving something out. "" stays.
func Address(text string) (string, error) {
	if text == "" {
		return "", nil
	}
	address := text
	if !strings.Contains(address, ":") {
		address = ":" + address
	}
	host, port, err := net.SplitHostPort(address)
	if err == nil && port == "" {
		err = errors.New("there is no port in it")
	}
	if err == nil {
		_, err = net.LookupPort("tcp", port)
	}
	if err != nil {
		return "", problem.Problem{Setting: "LOGBRAID_HTTP", Value: text, Reason: err.Error(), Example: "127.0.0.1:9464"}
	}
	if host == "" {
		host = "127.0.0.1"
	}
	return net.JoinHostPort(host, port), nil
}

// A Server serves the page and the collector's other endpoints until Close.
type Server struct {
	URL    string // to open in a browser, with the token if one is needed
	access access
	page   *Page
	http   *status.Server
}

// Serve serves a collector's own page, on an address that Address has completed. Who is not on this machine needs a token to
// see the page; endpoints answers the paths below, for which none is needed.
func Serve(address, dir string, report func() (status.Report, bool), endpoints http.Handler) (*Server, error) {
	mux := http.NewServeMux()
	for _, path := range []string{"/metrics", "/livez", "/readyz", "/healthz", "/stats"} {
		mux.Handle(path, endpoints)
	}
	return serve(address, overview.Config{Dirs: []string{dir}, Since: time.Now().Add(-overview.Window), Report: report}, mux)
}

// ServeDirs serves the page for all of the log in directories, and writes nothing there. ctx ends their verification.
func ServeDirs(ctx context.Context, address string, dirs []string) (*Server, error) {
	if _, err := reader.Open(dirs...); err != nil {
		return nil, err
	}
	return serve(address, overview.Config{Dirs: dirs, Report: overview.Reporter(ctx, dirs)}, http.NewServeMux())
}

func serve(address string, log overview.Config, mux *http.ServeMux) (*Server, error) {
	l, err := net.Listen("tcp", address)
	if err != nil {
		return nil, fmt.Errorf("serve the status page: %w; choose another address with --http", err)
	}
	s := &Server{page: Start(log), access: access{accessVersion, rand.Text(), l.Addr().String()}}
	// One directory's token must not open the others.
	if kept, err := loadAccess(log.Dirs[0]); err == nil && kept.Token != "" && len(log.Dirs) == 1 {
		s.access.Token = kept.Token
	}
	s.URL = s.access.url("")
	mux.Handle("/", s.page.Handler(s.access.needed()))
	s.http = status.Serve(l, mux)
	return s, nil
}

// Remember keeps address and token in the log directory, for the next start and for [URL]. Only the holder of its lock calls it.
func (s *Server) Remember() error {
	return export.Save(layout.State(s.page.watch.Dirs[0], layout.Page), s.access)
}

// Close ends everything that is being served.
func (s *Server) Close() error {
	s.page.Close()
	return s.http.Close()
}
