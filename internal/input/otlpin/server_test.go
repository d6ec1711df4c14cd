package otlpin

import (
	"bytes"
	"compress/gzip"
	"context"
	"io"
	"log/slog"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/natsserver"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A rig is an input for which the test acts as the collector.
type rig struct {
	*Server
	t               *testing.T
	config          Config
	endpoint, token string
	nc              *nats.Conn
	stalled         atomic.Bool
	refused         atomic.Int64 // requests that count against the verdict
	warnings        lineCounter
}

// lineCounter counts the lines of a logger.
type lineCounter struct{ atomic.Int64 }

func (w *lineCounter) Write(line []byte) (int, error) {
	w.Add(1)
	return len(line), nil
}

func newRig(t *testing.T) *rig {
	url := natsserver.Start(t, nil).ClientURL()
	nc := natsclient.Connect(t, url)
	r := &rig{t: t, nc: nc}
	r.config = Config{
		Settings: Settings{Listen: "0"}, Dir: t.TempDir(), NATS: natsconn.Config{URL: url}, Prefix: "logs", Stream: "LOGS",
		Stalled: r.stalled.Load, Diagnostics: slog.New(slog.NewTextHandler(&r.warnings, &slog.HandlerOptions{Level: slog.LevelWarn})),
		OnRefused: func(context.Context, string, string) { r.refused.Add(1) },
	}
	testutil.Must(t, os.Mkdir(layout.StatePath(r.config.Dir), 0o700))
	r.start()
	return r
}

func (r *rig) start() {
	var err error
	if r.Server, err = Start(r.config); err != nil {
		r.t.Fatal(err)
	}
	r.t.Cleanup(func() { r.Close(r.t.Context()) })
	if !r.sender.link.conn().IsConnected() { // a busy machine
		_ = r.sender.link.conn().FlushTimeout(time.Minute)
	}
	if r.endpoint, r.token, err = Endpoint(r.config.Dir, r.config.Token); err != nil {
		r.t.Fatal(err)
	}
}

// replyWith replies to every message with the current value of answer, and counts the messages.
func (r *rig) replyWith(answer *atomic.Value) *atomic.Int64 {
	var n atomic.Int64
	_, err := r.nc.Subscribe("logs.>", func(m *nats.Msg) { n.Add(1); _ = m.Respond([]byte(answer.Load().(string))) })
	if err != nil || natsclient.Flush(r.nc) != nil {
		r.t.Fatal(err)
	}
	return &n
}

// post sends JSON with the token. change is pairs of a header and its value; "path" is appended to the URL.
func (r *rig) post(body []byte, change ...string) (status int, text string, header http.Header) {
	r.t.Helper()
	req, _ := http.NewRequest(http.MethodPost, r.endpoint, bytes.NewReader(body))
	req.Header = http.Header{"Authorization": {"Bearer " + r.token}, "Content-Type": {"application/json; charset=utf-8"}, "Expect": {"100-continue"}}
	for i := 0; i < len(change); i += 2 {
		if req.Header.Set(change[i], change[i+1]); change[i] == "path" {
			req.URL.Path = change[i+1]
		}
	}
	client := http.Client{Transport: &http.Transport{ExpectContinueTimeout: time.Minute, DisableKeepAlives: true}}
	response, err := client.Do(req)
	testutil.Must(r.t, err)
	defer response.Body.Close()
	answer, _ := io.ReadAll(response.Body)
	return response.StatusCode, string(answer), response.Header
}

func gzipBytes(text []byte) []byte {
	var b bytes.Buffer
	z, _ := gzip.NewWriterLevel(&b, gzip.BestSpeed)
	_, _ = z.Write(text)
	_ = z.Close()
	return b.Bytes()
}

var oneRecordRequest = []byte(request("", "", `{"body":{"stringValue":"m"}}`))

func TestSuccessResponseRequiresCollectorAck(t *testing.T) {
	r := newRig(t)
	if status, text, header := r.post(oneRecordRequest); status != 503 || header.Get("Retry-After") == "" || !strings.Contains(text, "no collector") {
		t.Errorf("without a collector: %d %s %v", status, text, header)
	}
	var answer atomic.Value
	taken := r.replyWith(&answer)
	for _, c := range []struct {
		answer string
		status int
	}{
		{`{"committed":1}`, 200}, {`{"stream":"LOGS@2","seq":4}`, 200},
		{`{"stream":"LOGS","seq":0,"error":{"description":"maximum bytes exceeded"}}`, 503},
	} {
		answer.Store(c.answer)
		if status, text, _ := r.post(oneRecordRequest); status != c.status {
			t.Errorf("%s: %d %s", c.answer, status, text)
		}
	}
	r.stalled.Store(true)
	if status, _, _ := r.post(oneRecordRequest); status != 503 || taken.Load() != 3 {
		t.Errorf("a stalled collector: %d, and it got %d messages", status, taken.Load())
	}
	r.stalled.Store(false)
	answer.Store(`{"committed":1}`)
	r.reservedBytes.Add(maxReservedBytes)
	if status, _, header := r.post(oneRecordRequest); status != 503 || header.Get("Retry-After") == "" {
		t.Errorf("overload: %d %v", status, header)
	}
	r.reservedBytes.Add(-maxReservedBytes)
	body, _ := fromJSON(oneRecordRequest)
	if status, text, header := r.post(gzipBytes(body), "Content-Type", typeProtobuf, "Content-Encoding", "gzip"); status != 200 || text != "" || header.Get("Content-Type") != typeProtobuf {
		t.Errorf("protobuf: %d %q %v", status, text, header)
	}
}

func TestInvalidRequestsAreRefused(t *testing.T) {
	r := newRig(t)
	var answer atomic.Value
	answer.Store(`{"committed":1}`)
	taken := r.replyWith(&answer)
	good, _ := fromJSON(oneRecordRequest)
	many := request(stringAttr("a", strings.Repeat("x", 100_000)), "", strings.Repeat("{},", 1400)+"{}")
	for _, c := range []struct {
		body     []byte
		change   []string
		status   int
		wantText string
	}{
		{oneRecordRequest, []string{"Authorization", ""}, 401, "Bearer"},
		{oneRecordRequest, []string{"Authorization", "Bearer x" + r.token}, 401, "Bearer"},
		{oneRecordRequest, []string{"path", "/v1/traces"}, 404, "/v1/logs"},
		{oneRecordRequest, []string{"path", "/v1/traces", "Authorization", ""}, 404, "/v1/logs"},
		{oneRecordRequest, []string{"Content-Type", "application/grpc"}, 415, "gRPC is not supported"},
		{oneRecordRequest, []string{"Content-Encoding", "br"}, 415, "gzip"},
		{oneRecordRequest, []string{"Content-Encoding", "gzip"}, 400, "gzip"},
		{oneRecordRequest[:len(oneRecordRequest)-1], nil, 400, "not a JSON object"},
		{[]byte(`{"resource_logs":[]}`), nil, 400, "lowerCamelCase"},
		{[]byte(`{"resourceLogs":[{"scopeLogs":[{"logRecords":{}}]}]}`), nil, 400, "logRecords: not an array"},
		{oneRecordRequest, []string{"Content-Type", "text/plain"}, 415, "Content-Type"},
		{append(good, 0x0a, 0x7f), []string{"Content-Type", typeProtobuf}, 400, "not protobuf"},
		{make([]byte, maxBody+1), nil, 413, "32 MiB"},
		{gzipBytes(make([]byte, maxBody+1)), []string{"Content-Encoding", "gzip"}, 413, "32 MiB"},
		{[]byte(many), nil, 413, "128 MiB"},
		{[]byte(`{}`), nil, 200, "{}"},
	} {
		if status, text, _ := r.post(c.body, c.change...); status != c.status || !strings.Contains(text, c.wantText) {
			t.Errorf("%.40q %q: %d %s", c.body, c.change, status, text)
		}
		lost := c.status == 400 || c.status == 413 || c.status == 415 && c.wantText != "gRPC is not supported"
		if counted := r.refused.Swap(0); counted > 1 || (counted == 1) != lost {
			t.Errorf("%.40q %q: counted %d times against the verdict", c.body, c.change, counted)
		}
	}
	if n := r.warnings.Load(); n != 3 {
		t.Errorf("%d warnings, want one each for token, path and gRPC", n)
	}
	if taken.Load() != 0 {
		t.Errorf("%d messages of refused requests", taken.Load())
	}
}

func TestOnlyGeneratedTokenIsPersisted(t *testing.T) {
	r := newRig(t)
	first := r.token
	r.Close(t.Context())
	r.config.Token = "one/that+the=user;chose"
	r.start()
	kept, _ := os.ReadFile(layout.StatePath(r.config.Dir, accessFile))
	if status, _, _ := r.post([]byte("{}"), "Authorization", "Bearer "+first); status != 401 || bytes.Contains(kept, []byte(r.config.Token)) {
		t.Errorf("the kept token: %d; kept is %s", status, kept)
	}
	r.Close(t.Context())
	r.config.Token = ""
	if r.start(); r.token != first || len(first) < minTokenLen || !strings.HasPrefix(r.endpoint, "http://127.0.0.1:") {
		t.Errorf("token %q, then %q, at %s", first, r.token, r.endpoint)
	}
	if l := (Settings{Listen: "host:", Token: "short", User: "u"}).Problems(); len(l) != 3 {
		t.Errorf("problems: %v", l)
	}
}
