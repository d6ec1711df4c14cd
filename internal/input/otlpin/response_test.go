package otlpin

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestGRPCRequestGetsUnimplementedStatus(t *testing.T) {
	r := newRig(t)
	transport := &http.Transport{Protocols: new(http.Protocols)}
	transport.Protocols.SetUnencryptedHTTP2(true)
	defer transport.CloseIdleConnections()
	method := strings.TrimSuffix(r.endpoint, logsPath) + "/opentelemetry.proto.collector.logs.v1.LogsService/Export"
	response, err := (&http.Client{Transport: transport}).Post(method, typeGRPC, strings.NewReader("\x00\x00\x00\x00\x00"))
	testutil.Must(t, err)
	defer response.Body.Close()
	if h := response.Header; h.Get("Grpc-Status") != "12" || !strings.Contains(h.Get("Grpc-Message"), "gRPC is not supported") || r.refused.Load() != 0 || r.warnings.Load() != 1 {
		t.Errorf("%v; %d findings, %d warnings", h, r.refused.Load(), r.warnings.Load())
	}
}

func TestInterruptedUploadDoesNotAffectVerdict(t *testing.T) {
	r := newRig(t)
	endpoint, _ := url.Parse(r.endpoint)
	conn, err := net.Dial("tcp", endpoint.Host)
	testutil.Must(t, err)
	defer conn.Close()
	fmt.Fprintf(conn, "POST /v1/logs HTTP/1.1\r\nHost: h\r\nAuthorization: Bearer %s\r\nContent-Type: %s\r\nContent-Length: 100\r\n\r\n{", r.token, typeJSON)
	_ = conn.(*net.TCPConn).CloseWrite()
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil || response.StatusCode != 503 || r.refused.Load() != 0 {
		t.Errorf("%v, %v; %d findings", response, err, r.refused.Load())
	}
}

// Python's HTTP clients, among others, do not read the response until they have sent the whole body.
func TestErrorResponseReachesClientAfterFullUpload(t *testing.T) {
	r := newRig(t)
	endpoint, _ := url.Parse(r.endpoint)
	body := make([]byte, maxBody+1) // more than the sockets buffer
	for _, tt := range []struct {
		name, path, token string
		status            int
	}{
		{"wrong token", logsPath, "wrong", http.StatusUnauthorized},
		{"wrong path", "/", r.token, http.StatusNotFound},
		{"too long", logsPath, r.token, http.StatusRequestEntityTooLarge},
	} {
		t.Run(tt.name, func(t *testing.T) {
			conn, err := net.Dial("tcp", endpoint.Host)
			testutil.Must(t, err)
			defer conn.Close()
			fmt.Fprintf(conn, "POST %s HTTP/1.1\r\nHost: h\r\nAuthorization: Bearer %s\r\nContent-Type: %s\r\nContent-Length: %d\r\n\r\n", tt.path, tt.token, typeJSON, len(body))
			if _, err := conn.Write(body); err != nil {
				t.Fatal(err)
			}
			response, err := http.ReadResponse(bufio.NewReader(conn), nil)
			if err != nil || response.StatusCode != tt.status {
				t.Errorf("%v, %v", response, err)
			}
		})
	}
}

func TestErrorResponseDoesNotWaitForRequestBody(t *testing.T) {
	r := newRig(t)
	endpoint, _ := url.Parse(r.endpoint)
	conn, err := net.Dial("tcp", endpoint.Host)
	testutil.Must(t, err)
	defer conn.Close()
	fmt.Fprint(conn, "POST /v1/logs HTTP/1.1\r\nHost: h\r\nContent-Length: 100\r\n\r\n")
	_ = conn.SetReadDeadline(time.Now().Add(30 * time.Second)) // less than the server waits for a body
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	testutil.Must(t, err)
	if text, err := io.ReadAll(response.Body); err != nil || !strings.Contains(string(text), "Bearer") {
		t.Errorf("%s, %v", text, err)
	}
}

func TestBadRecordGetsPartialSuccessWarning(t *testing.T) {
	r := newRig(t)
	var answer atomic.Value
	answer.Store(`{"committed":2}`)
	r.replyWith(&answer)
	status, text, _ := r.post([]byte(request("", "", `{}`, `{"traceId":"x"}`)))
	if status != 200 || !strings.HasPrefix(text, `{"partialSuccess":{"errorMessage":`) || !strings.Contains(text, "traceId") || r.refused.Load() != 0 {
		t.Errorf("%d %s; %d findings", status, text, r.refused.Load())
	}
}
