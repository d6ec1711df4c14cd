package natsconn

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/tests/lib/testutil"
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

func TestSilentMasterGetsNoTLSAdvice(t *testing.T) {
	running, ended := filepath.Join(t.TempDir(), "address"), filepath.Join(t.TempDir(), "address")
	defer testutil.Value(LockAddress(running)).Close()
	testutil.Must(t, testutil.Value(LockAddress(ended)).Close())
	timeout := &net.OpError{Op: "read", Err: os.ErrDeadlineExceeded}
	const isRunning, noGreeting = "the master is running but does not answer;", "not connected: no greeting"
	for _, tt := range []struct {
		name, urlFile string
		joined, wasUp bool
		err           error
		want          string
	}{
		{name: "suspended before the first connection", urlFile: running, err: timeout, want: isRunning},
		{name: "suspended later", urlFile: running, wasUp: true, err: timeout, want: isRunning},
		{name: "it has closed the connection", urlFile: running, err: io.EOF, want: noGreeting},
		{name: "it has ended since the dial", urlFile: ended, err: timeout, want: noGreeting},
		{name: "silent on another machine", joined: true, err: timeout, want: noGreeting},
		{name: "closing on another machine", joined: true, err: io.EOF, want: noGreeting},
		{name: "no master has written the file", urlFile: filepath.Join(t.TempDir(), "url"), err: timeout, want: "LOGBRAID_NATS_TLS_FIRST"},
	} {
		events := eventHandler{cfg: config{Config{URLFile: tt.urlFile}}, usesJoinToken: tt.joined}
		events.wasUp.Store(tt.wasUp)
		got := events.explainAttempt(&nats.Conn{Opts: nats.Options{Secure: tt.joined}}, tt.err)
		if !strings.Contains(got.Error(), tt.want) || !errors.Is(got, tt.err) {
			t.Errorf("%s: got %q, want %q, wrapping the cause", tt.name, got, tt.want)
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
