package otlpin

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
)

func TestGRPCIsToldTheCause(t *testing.T) {
	r := newRig(t)
	transport := &http.Transport{Protocols: new(http.Protocols)}
	transport.Protocols.SetUnencryptedHTTP2(true)
	defer transport.CloseIdleConnections()
	method := strings.TrimSuffix(r.endpoint, logsPath) + "/opentelemetry.proto.collector.logs.v1.LogsService/Export"
	response, err := (&http.Client{Transport: transport}).Post(method, typeGRPC, strings.NewReader("\x00\x00\x00\x00\x00"))
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if h := response.Header; h.Get("Grpc-Status") != "12" || !strings.Contains(h.Get("Grpc-Message"), "no gRPC") || r.refused.Load() != 0 || r.warnings.Load() != 1 {
		t.Errorf("%v; %d findings, %d warnings", h, r.refused.Load(), r.warnings.Load())
	}
}

func TestInterruptedUploadIsNoFinding(t *testing.T) {
	r := newRig(t)
	endpoint, _ := url.Parse(r.endpoint)
	conn, err := net.Dial("tcp", endpoint.Host)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	fmt.Fprintf(conn, "POST /v1/logs HTTP/1.1\r\nHost: h\r\nAuthorization: Bearer %s\r\nContent-Type: %s\r\nContent-Length: 100\r\n\r\n{", r.token, typeJSON)
	_ = conn.(*net.TCPConn).CloseWrite()
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil || response.StatusCode != 503 || r.refused.Load() != 0 {
		t.Errorf("%v, %v; %d findings", response, err, r.refused.Load())
	}
}

func TestSenderOfABadRecordIsWarned(t *testing.T) {
	r := newRig(t)
	var answer atomic.Value
	answer.Store(`{"committed":2}`)
	r.answerWith(&answer)
	status, text, _ := r.post([]byte(request("", "", `{}`, `{"traceId":"x"}`)))
	if status != 200 || !strings.HasPrefix(text, `{"partialSuccess":{"errorMessage":`) || !strings.Contains(text, "traceId") || r.refused.Load() != 0 {
		t.Errorf("%d %s; %d findings", status, text, r.refused.Load())
	}
}
