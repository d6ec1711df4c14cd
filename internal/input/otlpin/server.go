package otlpin

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"mime"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/klauspost/compress/gzip"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/format/jsonline"
)

const (
	logsPath     = "/v1/logs"
	typeProtobuf = "application/x-protobuf"
	typeJSON     = "application/json"

	maxBody    = 16 << 20 // as sent, and decompressed
	maxRecords = 32 << 20 // a request as lines: each repeats the attributes of its resource
	maxHeld    = 64 << 20 // bodies and lines of all requests together

	retryAfter = "2" // seconds
)

// A refusal is an answer other than success.
type refusal struct {
	status int
	reason string
}

func (r *refusal) Error() string { return r.reason }

var (
	errBusy        = &refusal{http.StatusServiceUnavailable, "too many requests are in progress"}
	errBodyTooLong = &refusal{http.StatusRequestEntityTooLarge, "the body has more than 16 MiB; send smaller batches"}
	errTooMany     = &refusal{http.StatusRequestEntityTooLarge, "the records take more than 32 MiB with their resources' attributes; send smaller batches"}
)

// A Server is the input, from Start to Close.
type Server struct {
	token  [sha256.Size]byte
	sender *sender
	http   *http.Server
	held   atomic.Int64 // bytes of requests in progress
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
	s := &Server{token: sha256.Sum256([]byte(token)), sender: &sender{Config: c, nc: nc}}
	s.http = &http.Server{
		Handler: s, ReadHeaderTimeout: 10 * time.Second, ReadTimeout: time.Minute, IdleTimeout: 5 * time.Minute, MaxHeaderBytes: 64 << 10,
		ErrorLog: slog.NewLogLogger(c.Diagnostics.Handler(), slog.LevelDebug),
	}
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
	err := s.admit(w, r, kind)
	if err == nil {
		err = s.receive(r, kind)
	}
	answer(w, kind, err)
}

func (s *Server) admit(w http.ResponseWriter, r *http.Request, kind string) error {
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	given := sha256.Sum256([]byte(strings.TrimSpace(token)))
	switch {
	case subtle.ConstantTimeCompare(given[:], s.token[:]) != 1 || !strings.EqualFold(scheme, "Bearer"):
		w.Header().Set("WWW-Authenticate", "Bearer")
		return &refusal{http.StatusUnauthorized, program.Hint(`the header "Authorization: Bearer TOKEN" is missing or wrong; "logbraid otlp-env" prints it`)}
	case r.URL.Path != logsPath:
		return &refusal{http.StatusNotFound, "only logs are taken, at " + logsPath}
	case r.Method != http.MethodPost:
		w.Header().Set("Allow", http.MethodPost)
		return &refusal{http.StatusMethodNotAllowed, "the method must be POST"}
	case kind != typeProtobuf && kind != typeJSON:
		return &refusal{http.StatusUnsupportedMediaType, "Content-Type must be " + typeProtobuf + " or " + typeJSON + "; there is no gRPC"}
	case r.ContentLength > maxBody:
		return errBodyTooLong
	}
	return nil
}

// receive converts all of a request before it sends any of it, so a refused request leaves no records.
func (s *Server) receive(r *http.Request, kind string) error {
	var mine int64
	defer func() { s.held.Add(-mine) }()
	hold := func(n int) error {
		mine += int64(n)
		if s.held.Add(int64(n)) > maxHeld {
			return errBusy
		}
		return nil
	}
	body, err := readBody(r, hold)
	if err != nil {
		return err
	}
	if kind == typeJSON {
		body, err = fromJSON(body)
		if err == nil {
			err = hold(len(body))
		}
		if err != nil {
			return err
		}
	}
	messages, err := convert(body, s.sender.maxMessage(), hold)
	if err != nil {
		return err
	}
	return s.sender.send(r.Context(), messages)
}

var unzippers = sync.Pool{New: func() any { return new(gzip.Reader) }}

// readBody tells hold of the bytes as they come.
func readBody(r *http.Request, hold func(int) error) (body []byte, err error) {
	sent := &io.LimitedReader{R: r.Body, N: maxBody + 1}
	in := io.Reader(sent)
	switch encoding := strings.ToLower(r.Header.Get("Content-Encoding")); encoding {
	case "", "identity":
	case "gzip":
		z := unzippers.Get().(*gzip.Reader)
		defer unzippers.Put(z)
		in, err = z, z.Reset(sent)
	default:
		return nil, &refusal{http.StatusUnsupportedMediaType, "Content-Encoding must be gzip or none, not " + jsonline.Clip(encoding, 32)}
	}
	for err == nil {
		body = slices.Grow(body, min(max(int(r.ContentLength)+1-len(body), 32<<10), 1<<20))
		var n int
		n, err = in.Read(body[len(body):cap(body)])
		body = body[:len(body)+n]
		if len(body) > maxBody || sent.N == 0 {
			return nil, errBodyTooLong
		}
		if busy := hold(n); busy != nil {
			return nil, busy
		}
	}
	if timeout, ok := errors.AsType[net.Error](err); ok && timeout.Timeout() {
		return nil, &refusal{http.StatusServiceUnavailable, "the body did not arrive within a minute"}
	}
	if err != io.EOF {
		return nil, fmt.Errorf("read the body: %w", err)
	}
	return body, nil
}

// answer writes an empty ExportLogsServiceResponse, or a google.rpc.Status. An error that is no refusal is the request's fault.
func answer(w http.ResponseWriter, kind string, err error) {
	status, body := http.StatusOK, []byte(nil)
	if err != nil {
		r, _ := errors.AsType[*refusal](err)
		r = cmp.Or(r, &refusal{http.StatusBadRequest, "malformed request: " + err.Error()})
		status, body = r.status, []byte(strings.ToValidUTF8(r.reason, "?"))
	}
	if status == http.StatusServiceUnavailable {
		w.Header().Set("Retry-After", retryAfter)
	}
	switch {
	case kind == typeProtobuf && err != nil:
		body = protowire.AppendBytes(protowire.AppendTag(nil, 2, protowire.BytesType), body)
	case kind == typeProtobuf:
	case err != nil:
		kind, body = typeJSON, append(jsonline.AppendQuoted([]byte(`{"message":`), body), "}\n"...)
	default:
		body = []byte("{}\n")
	}
	w.Header().Set("Content-Type", kind)
	w.WriteHeader(status)
	_, _ = w.Write(body)
}
