package natsconn

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"testing"

	"github.com/nats-io/nats.go"
)

func TestTLSAdviceIsNotGivenForARestart(t *testing.T) {
	timeout := &net.OpError{Op: "read", Err: os.ErrDeadlineExceeded}
	for _, tt := range []struct {
		name                      string
		err                       error
		secure, wasUp, wantAdvice bool
	}{
		{name: "a proxy closes a new client", err: io.EOF},
		{name: "a proxy closes a returning client", err: io.EOF, secure: true, wasUp: true},
		{name: "a known server is silent", err: timeout, wasUp: true},
		{name: "a new server is silent", err: timeout, wantAdvice: true},
		{name: "a new TLS server gives up first", err: io.EOF, secure: true, wantAdvice: true},
	} {
		var events eventHandler
		events.wasUp.Store(tt.wasUp)
		got := events.explainAttempt(&nats.Conn{Opts: nats.Options{Secure: tt.secure}}, tt.err).Error()
		if strings.Contains(got, "TLS") != tt.wantAdvice || strings.Contains(got, "not connected") == tt.wantAdvice {
			t.Errorf("%s: got %q, want advice about TLS: %v", tt.name, got, tt.wantAdvice)
		}
	}
}

func TestExplainDisconnected(t *testing.T) {
	const want = "stream LOGS: not connected to the NATS server"
	got := ExplainDisconnected(fmt.Errorf("stream LOGS: %w", nats.ErrReconnectBufExceeded))
	if got.Error() != want || !errors.Is(got, nats.ErrReconnectBufExceeded) {
		t.Errorf("got %q, want %q, wrapping the cause", got, want)
	}
	for _, other := range []error{nil, nats.ErrTimeout} {
		if got := ExplainDisconnected(other); got != other {
			t.Errorf("got %v, want %v unchanged", got, other)
		}
	}
}
