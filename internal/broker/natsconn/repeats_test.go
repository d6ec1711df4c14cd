package natsconn

import (
	"log/slog"
	"net"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestFailedAttemptsAreLoggedOncePerServerAndInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		events := eventHandler{log: slog.New(slog.NewTextHandler(&out, nil))}
		for _, want := range []int{2, 4} {
			for attempt := range 10 {
				local, server := &net.TCPAddr{Port: 50000 + attempt}, &net.TCPAddr{Port: 4222 + attempt%2}
				events.onError(nil, nil, &net.OpError{Op: "read", Net: "tcp", Source: local, Addr: server, Err: os.ErrDeadlineExceeded})
			}
			if got := strings.Count(out.String(), "\n"); got != want {
				t.Errorf("got %d warnings, want %d:\n%s", got, want, &out)
			}
			time.Sleep(errorLogInterval)
		}
	})
}
