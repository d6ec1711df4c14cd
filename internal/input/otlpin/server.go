package otlpin

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"fmt"
	"io"
	"log/slog"
	"mime"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/klauspost/compress/gzip"

	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/base/ratelimit"
	"github.com/logbraid/logbraid/internal/format/jsonline"
)

const (
	logsPath     = "/v1/logs"
	typeProtobuf = "application/x-protobuf"
	typeJSON     = "application/json"
	typeGRPC     = "application/grpc"

	maxBody          = 32 << 20  // bytes, both before and after decompression
	maxRepeatedBytes = 128 << 20 // bytes repeated across a request's lines: our keys, and the attributes of resource and scope
	maxReservedBytes = 64 << 20  // bytes of bodies and lines, for all requests together

	warnEvery = time.Minute // for each status
)

// A Server is the input, from Start to Close.
type Server struct {
	tokenHash     [sha256.Size]byte
	sender        *sender
	http          *http.Server
	reservedBytes atomic.Int64 // bytes reserved by requests in progress

	mu       sync.Mutex
	warnings map[int]ratelimit.Limiter // by status
}

// Start starts listening. Until NATS is connected, requests get a 503, so that senders retry.
func Start(c Config) (*Server, error) {
	l, token, err := c.listen()
	if err != nil {
		return nil, fmt.Errorf("start the OTLP input: %w", err)
	}
	s, err := New(c, token)
	if err != nil {
		_ = l.Close()
		return nil, fmt.Errorf("start the OTLP input: %w", err)
	}
	go func() { _ = s.http.Serve(l) }()
	c.Diagnostics.Info("receiving OTLP logs", "address", "http://"+l.Addr().String()+logsPath)
	return s, nil
}

// New returns an input that connects to NATS, but does not listen. It takes requests through [Server.ServeHTTP].
func New(c Config, token string) (*Server, error) {
	link, err := newLink(c)
	if err != nil {
		return nil, err
	}
	s := &Server{
		tokenHash: sha256.Sum256([]byte(token)),
		sender:    &sender{Config: c, link: link},
		warnings:  map[int]ratelimit.Limiter{},
	}
	s.http = &http.Server{
		Handler: s, ReadHeaderTimeout: 10 * time.Second, ReadTimeout: time.Minute, IdleTimeout: 5 * time.Minute, MaxHeaderBytes: 64 << 10,
		ErrorLog:  slog.NewLogLogger(c.Diagnostics.Handler(), slog.LevelDebug),
		Protocols: new(http.Protocols),
		HTTP2:     &http.HTTP2Config{MaxConcurrentStreams: 8, MaxReadFrameSize: 16 << 10, MaxReceiveBufferPerConnection: 128 << 10},
	}
	s.http.Protocols.SetHTTP1(true)
	s.http.Protocols.SetUnencryptedHTTP2(true) // a gRPC client cannot read an HTTP/1 response
	return s, nil
}

// Health returns an error while the input is disconnected, or the server refuses its inbox. Failed requests do not count: they
// may concern one sender's app, and only another request could show that the cause is gone.
func (s *Server) Health() error {
	if err := s.sender.link.err(); err != nil {
		return fmt.Errorf("the OTLP input cannot deliver records: %w", err)
	}
	return nil
}

// Close stops listening, and waits for requests in progress until ctx is done. It may be called more than once.
func (s *Server) Close(ctx context.Context) {
	_ = s.http.Shutdown(ctx)
	_ = s.http.Close()
	s.sender.link.close()
}

// ServeHTTP responds with success only when all records of the request are acknowledged.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	contentType, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type"))
	if refused := s.admit(w, r, contentType); refused != nil {
		s.warnRefused(r, refused)
		writeRefusal(w, r, contentType, refused)
		return
	}
	warning, err := s.receive(w, r, contentType)
	if err == nil {
		writeSuccess(w, contentType, warning)
		return
	}
	refused := refusalOf(err)
	if refused.status != http.StatusServiceUnavailable {
		ctx, cancel := context.WithTimeout(r.Context(), ackTimeout)
		defer cancel()
		s.sender.OnRefused(ctx, remoteHost(r), refused.reason)
	}
	writeRefusal(w, r, contentType, refused)
}

// admit refuses a request that is not an upload of logs with the token. Anyone can send such a request, so it must not
// affect the log or the verdict.
func (s *Server) admit(w http.ResponseWriter, r *http.Request, contentType string) *refusal {
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	given := sha256.Sum256([]byte(strings.TrimSpace(token)))
	switch {
	case strings.HasPrefix(contentType, typeGRPC):
		return errGRPC
	case r.URL.Path != logsPath:
		return &refusal{http.StatusNotFound, "only logs are accepted, at " + logsPath}
	case subtle.ConstantTimeCompare(given[:], s.tokenHash[:]) != 1 || !strings.EqualFold(scheme, "Bearer"):
		w.Header().Set("WWW-Authenticate", "Bearer")
		return &refusal{
			http.StatusUnauthorized,
			program.RewriteCommands(`the header "Authorization: Bearer TOKEN" is missing or wrong; "logbraid otlp-env" prints it`),
		}
	case r.Method != http.MethodPost && r.ContentLength == 0:
		return refuseMethod(w)
	}
	return nil
}

func refuseMethod(w http.ResponseWriter) *refusal {
	w.Header().Set("Allow", http.MethodPost)
	return &refusal{http.StatusMethodNotAllowed, "the method must be POST"}
}

// warnRefused logs a request that was not admitted, at most once per status in warnEvery.
func (s *Server) warnRefused(r *http.Request, refused *refusal) {
	s.mu.Lock()
	limiter := s.warnings[refused.status]
	due := limiter.Allow(warnEvery)
	s.warnings[refused.status] = limiter
	s.mu.Unlock()
	if due {
		s.sender.Diagnostics.Warn("OTLP sender refused",
			"sender", remoteHost(r), "path", jsonline.Clip(r.URL.Path, 128), "reason", refused.reason)
	}
}

func remoteHost(r *http.Request) string {
	host, _, _ := net.SplitHostPort(r.RemoteAddr)
	return host
}

// transcode converts a JSON body, whose memory is already reserved, to protobuf. Both count against the limit during the
// conversion.
func transcode(text []byte, reserve func(int) error) ([]byte, error) {
	if err := reserve(len(text)); err != nil {
		return nil, err
	}
	body, err := fromJSON(text)
	if err != nil {
		return nil, err
	}
	return body, reserve(cap(body) - 2*len(text))
}

// receive validates a whole request before it sends any of it, so a permanently refused request leaves no records. The
// warning is for the sender, and describes malformed records.
func (s *Server) receive(w http.ResponseWriter, r *http.Request, contentType string) (warning string, err error) {
	switch {
	case r.Method != http.MethodPost:
		return "", refuseMethod(w)
	case contentType != typeProtobuf && contentType != typeJSON:
		return "", &refusal{http.StatusUnsupportedMediaType, "Content-Type must be " + typeProtobuf + " or " + typeJSON}
	}
	var ownBytes int64
	defer func() { s.reservedBytes.Add(-ownBytes) }()
	reserve := func(n int) error {
		ownBytes += int64(n)
		totalBytes := s.reservedBytes.Add(int64(n))
		switch {
		case ownBytes > maxReservedBytes: // a retry would not fit either
			return errTooManyRecords
		case totalBytes > maxReservedBytes:
			return errBusy
		}
		return nil
	}
	body, err := readBody(r, reserve)
	if err == nil && contentType == typeJSON {
		body, err = transcode(body, reserve)
	}
	if err != nil {
		return "", err
	}
	return convertAndSend(body, s.sender.maxPayload(), reserve, func(round []natsMessage) error {
		return s.sender.send(r.Context(), round)
	})
}

const chunkSize = 32 << 10

var (
	gzipReaders = sync.Pool{New: func() any { return new(gzip.Reader) }}
	// A body is read into pooled chunks, so a refused one leaves no garbage, and an accepted one is allocated once.
	chunkPool = sync.Pool{New: func() any { return new([chunkSize]byte) }}
)

// A rawBodyReader is a body before decompression. It keeps the connection's error separate from the decompressor's.
type rawBodyReader struct {
	io.LimitedReader
	err error
}

func (r *rawBodyReader) Read(p []byte) (int, error) {
	n, err := r.LimitedReader.Read(p)
	if err != nil && err != io.EOF {
		r.err = err
	}
	return n, err
}

// readBody returns the decompressed body. It calls reserve with the size of each read, and stops if that fails.
func readBody(r *http.Request, reserve func(int) error) (_ []byte, err error) {
	if r.ContentLength > maxBody {
		return nil, errBodyTooLong
	}
	sent := &rawBodyReader{R: r.Body, N: maxBody + 1}
	in := io.Reader(sent)
	switch encoding := strings.ToLower(r.Header.Get("Content-Encoding")); encoding {
	case "", "identity":
	case "gzip":
		z := gzipReaders.Get().(*gzip.Reader)
		defer gzipReaders.Put(z)
		in, err = z, z.Reset(sent)
	default:
		return nil, &refusal{http.StatusUnsupportedMediaType, "Content-Encoding must be gzip or none, not " + jsonline.Clip(encoding, 32)}
	}
	var chunks [][]byte
	defer func() {
		for _, p := range chunks {
			chunkPool.Put((*[chunkSize]byte)(p[:chunkSize]))
		}
	}()
	for total := 0; err == nil; {
		if total == len(chunks)*chunkSize {
			chunks = append(chunks, chunkPool.Get().(*[chunkSize]byte)[:0])
		}
		last := &chunks[len(chunks)-1]
		var n int
		n, err = in.Read((*last)[len(*last):chunkSize])
		*last, total = (*last)[:len(*last)+n], total+n
		if total > maxBody || sent.N == 0 {
			return nil, errBodyTooLong
		}
		if busy := reserve(n); busy != nil {
			return nil, busy
		}
	}
	if sent.err != nil { // the sender still has the records, and can retry
		return nil, &refusal{http.StatusServiceUnavailable, "the body was cut off, or did not arrive within a minute"}
	}
	if err != io.EOF {
		return nil, fmt.Errorf("read the body: %w", err)
	}
	return bytes.Join(chunks, nil), nil
}
