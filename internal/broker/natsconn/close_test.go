package natsconn

import (
	"io"
	"log/slog"
	"net"
	"os"
	"runtime/debug"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// noServer refuses every connection.
type noServer struct{}

func (noServer) InProcessConn() (net.Conn, error) { return nil, io.ErrClosedPipe }

func TestCloseWaitsForClosedHookUntilTimeout(t *testing.T) {
	for name, c := range map[string]struct{ hook, want time.Duration }{
		"a slow hook":        {closeEventTimeout / 2, closeEventTimeout / 2},
		"a hook that blocks": {time.Hour, closeEventTimeout},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				nc, err := Connect(Config{InProcess: noServer{}}, discardLogger, Hooks{Closed: func(*nats.Conn) { time.Sleep(c.hook) }})
				testutil.Must(t, err)
				begin := time.Now()
				Close(nc)
				if took := time.Since(begin); took != c.want {
					t.Errorf("Close returned after %v, want %v", took, c.want)
				}
				time.Sleep(c.hook) // no goroutine may outlive the bubble
			})
		})
	}
}

func TestCloseDoesNotWarnOfEarlierError(t *testing.T) {
	var log testutil.Buffer
	nc := testutil.Value(Connect(withoutSubscriptions(t), slog.New(slog.NewTextHandler(&log, nil)), Hooks{}))
	testutil.Value(nc.SubscribeSync("logs-levels"))
	testutil.Until(t, "the refusal", func() bool { return strings.Contains(log.String(), "does not permit") })
	Close(nc)
	if strings.Contains(log.String(), "connection to NATS closed") {
		t.Errorf("got a warning for a clean stop:\n%s", &log)
	}
}

func TestHangUpIsAnOutageOnlyBeforeClose(t *testing.T) {
	for _, closing := range []bool{false, true} {
		var log strings.Builder
		events := eventHandler{log: slog.New(slog.NewTextHandler(&log, nil))}
		events.closedByCaller.Store(closing)
		events.onDisconnect(nil, io.EOF)
		if warned := log.Len() > 0; warned == closing {
			t.Errorf("with Close called %t: got %q, want a warning only without it", closing, &log)
		}
	}
}

func TestFailedHandshakeLeavesNoSocket(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(-1)) // a finalizer would close it
	l, err := net.Listen("tcp", "127.0.0.1:0")
	testutil.Must(t, err)
	defer l.Close()
	greeted := make(chan net.Conn, 3)
	go func() {
		defer l.Close()
		for range cap(greeted) {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			_, _ = io.WriteString(conn, "not NATS\r\n")
			greeted <- conn
		}
	}()
	nc, err := Connect(Config{URL: "nats://" + l.Addr().String()}, discardLogger, Hooks{})
	testutil.Must(t, err)
	defer Close(nc)
	for attempt := range cap(greeted) {
		conn := wait(t, "attempt", greeted)
		defer conn.Close()
		_ = conn.SetReadDeadline(time.Now().Add(time.Minute))
		if _, err := io.Copy(io.Discard, conn); os.IsTimeout(err) { // a reset is a close too
			t.Fatalf("the socket of attempt %d is still open: %v", attempt+1, err)
		}
	}
}
