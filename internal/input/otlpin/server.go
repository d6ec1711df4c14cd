package otlpin

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"fmt"
	"log/slog"
	"mime"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/format/jsonline"
)

const (
	logsPath     = "/v1/logs"
	typeProtobuf = "application/x-protobuf"
	typeJSON     = "application/json"
	typeGRPC     = "application/grpc"

	maxBody     = 32 << 20  // as sent, and decompressed
	maxRepeated = 128 << 20 // what the lines of a request repeat: our keys, and the attributes of resource and scope
	maxHeld     = 64 << 20  // bodies and lines of all requests together

	warnEvery = time.Minute // for each status
)

// A Server is the input, from Start to Close.
type Server struct {
	token  [sha256.Size]byte
	sender *sender
	http   *http.Server
	held   atomic.Int64 // bytes of requests in progress

	mu     sync.Mutex
	warned map[int]time.Time // by status
}

// Start listens. Until NATS is connected, requests are told to come again.
func Start(c Config) (*Server, error) {
	nc, err := natsconn.Connect(c.connection(), c.Diagnostics, natsconn.Hooks{})
	if err != nil {
		return nil, fmt.Errorf("start the OTLP input: %w", err)
	}
	l, token, err := c.open()
	if err != nil {
		natsconn.Close(nc)
		return nil, fmt.Errorf("start the OTLP input: %w", err)
	}
	s := &Server{token: sha256.Sum256([]byte(token)), sender: &sender{Config: c, nc: nc}, warned: map[int]time.Time{}}
	s.http = &http.Server{
		Handler: s, ReadHeaderTimeout: 10 * time.Second, ReadTimeout: time.Minute, IdleTimeout: 5 * time.Minute, MaxHeaderBytes: 64 << 10,
		ErrorLog:  slog.NewLogLogger(c.Diagnostics.Handler(), slog.LevelDebug),
		Protocols: new(http.Protocols),
		HTTP2:     &http.HTTP2Config{MaxConcurrentStreams: 8, MaxReadFrameSize: 16 << 10, MaxReceiveBufferPerConnection: 128 << 10},
	}
	s.http.Protocols.SetHTTP1(true)
	s.http.Protocols.SetUnencryptedHTTP2(true) // a gRPC client can read no other answer
	go func() { _ = s.http.Serve(l) }()
	c.Diagnostics.Info("receiving OTLP logs", "address", "http://"+l.Addr().String()+logsPath)
	return s, nil
}

// Close stops listening, and lets requests in progress end until ctx does. It may be called again.
func (s *Server) Close(ctx context.Context) {
	_ = s.http.Shutdown(ctx)
	_ = s.http.Close()
	natsconn.Close(s.sender.nc)
}

// ServeHTTP answers with success only when all records of the request are acknowledged.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	kind, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type"))
	if refused := s.admit(w, r, kind); refused != nil {
		s.warn(r, refused)
		writeRefusal(w, r, kind, refused)
		return
	}
	warning, err := s.receive(w, r, kind)
	if err == nil {
		writeSuccess(w, kind, warning)
		return
	}
	refused := refusalOf(err)
	if refused.status != http.StatusServiceUnavailable {
		ctx, cancel := context.WithTimeout(r.Context(), ackTimeout)
		defer cancel()
		s.sender.Refused(ctx, hostOf(r), refused.reason)
	}
	writeRefusal(w, r, kind, refused)
}

// admit refuses what is not an upload of logs with the token. Anyone can send that, so it must not touch the log or the verdict.
func (s *Server) admit(w http.ResponseWriter, r *http.Request, kind string) *refusal {
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	given := sha256.Sum256([]byte(strings.TrimSpace(token)))
	switch {
	case strings.HasPrefix(kind, typeGRPC):
		return errGRPC
	case r.URL.Path != logsPath:
		return &refusal{http.StatusNotFound, "only logs are accepted, at " + logsPath}
	case subtle.ConstantTimeCompare(given[:], s.token[:]) != 1 || !strings.EqualFold(scheme, "Bearer"):
		w.Header().Set("WWW-Authenticate", "Bearer")
		return &refusal{http.StatusUnauthorized, program.Hint(`the header "Authorization: Bearer TOKEN" is missing or wrong; "logbraid otlp-env" prints it`)}
	case r.Method != http.MethodPost && r.ContentLength == 0:
		return wrongMethod(w)
	}
	return nil
}

func wrongMethod(w http.ResponseWriter) *refusal {
	w.Header().Set("Allow", http.MethodPost)
	return &refusal{http.StatusMethodNotAllowed, "the method must be POST"}
}

// warn reports a request that was not admitted.
func (s *Server) warn(r *http.Request, refused *refusal) {
	s.mu.Lock()
	due := time.Since(s.warned[refused.status]) >= warnEvery
	if due {
		s.warned[refused.status] = time.Now()
	}
	s.mu.Unlock()
	if due {
		s.sender.Diagnostics.Warn("OTLP sender refused", "sender", hostOf(r), "path", jsonline.Clip(r.URL.Path, 128), "reason", refused.reason)
	}
}

func hostOf(r *http.Request) string {
	host, _, _ := net.SplitHostPort(r.RemoteAddr)
	return host
}

// transcode replaces a JSON body that is held by its protobuf. Meanwhile both count.
func transcode(text []byte, hold func(int) error) ([]byte, error) {
	if err := hold(len(text)); err != nil {
		return nil, err
	}
	body, err := fromJSON(text)
	if err != nil {
		return nil, err
	}
	return body, hold(cap(body) - 2*len(text))
}

// receive checks all of a request before it sends any of it, so one that is refused for good leaves no records.
// The warning is for the sender of malformed records.
func (s *Server) receive(w http.ResponseWriter, r *http.Request, kind string) (warning string, err error) {
	switch {
	case r.Method != http.MethodPost:
		return "", wrongMethod(w)
	case kind != typeProtobuf && kind != typeJSON:
		return "", &refusal{http.StatusUnsupportedMediaType, "Content-Type must be " + typeProtobuf + " or " + typeJSON}
	}
	var mine int64
	defer func() { s.held.Add(-mine) }()
	hold := func(n int) error {
		mine += int64(n)
		all := s.held.Add(int64(n))
		switch {
		case mine > maxHeld: // no retry would fit
			return errTooMany
		case all > maxHeld:
			return errBusy
		}
		return nil
	}
	body, err := readBody(r, hold)
	if err == nil && kind == typeJSON {
		body, err = transcode(body, hold)
	}
	if err != nil {
		return "", err
	}
	return convert(body, s.sender.maxMessage(), hold, func(round []message) error { return s.sender.send(r.Context(), round) })
}
