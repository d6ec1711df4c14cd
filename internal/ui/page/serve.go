package page

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"

	"github.com/logbraid/logbraid/internal/admin/problem"
	"github.com/logbraid/logbraid/internal/admin/status"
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
	URL  string // to open in a browser, with the token if one is needed
	page *Page
	http *status.Server
}

// Serve listens on an address that Address has completed. Who is not on this machine needs a token to see the page;
// endpoints answers the paths below, for which none is needed.
func Serve(address, dir string, report func() (status.Report, bool), endpoints http.Handler) (*Server, error) {
	l, err := net.Listen("tcp", address)
	if err != nil {
		return nil, fmt.Errorf("serve the status page: %w", err)
	}
	s := &Server{URL: "http://" + l.Addr().String() + "/", page: Start(dir, report)}
	token := ""
	if at, ok := l.Addr().(*net.TCPAddr); !ok || !at.IP.IsLoopback() {
		token = NewToken()
		s.URL += "?token=" + token
	}
	mux := http.NewServeMux()
	for _, path := range []string{"/metrics", "/livez", "/readyz", "/healthz", "/stats"} {
		mux.Handle(path, endpoints)
	}
	mux.Handle("/", s.page.Handler(token))
	s.http = status.Serve(l, mux)
	return s, nil
}

// Close ends everything that is being served.
func (s *Server) Close() error {
	s.page.Close()
	return s.http.Close()
}
