package natsconn

import (
	"crypto/tls"
	"crypto/x509"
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

func TestExpiredCertificateIsLoggedOncePerInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		events := eventHandler{log: slog.New(slog.NewTextHandler(&out, nil))}
		expiries := []time.Time{time.Now().Add(-time.Hour), time.Now().Add(-2 * time.Hour)} // of two servers
		for _, want := range []int{2, 4} {
			for attempt := range 10 {
				cert := &x509.Certificate{Raw: []byte("certificate"), NotAfter: expiries[attempt%2]}
				_, err := cert.Verify(x509.VerifyOptions{Roots: x509.NewCertPool()})
				events.onError(nil, nil, &tls.CertificateVerificationError{Err: err})
				time.Sleep(time.Second)
			}
			if got := strings.Count(out.String(), "certificate has expired"); got != want {
				t.Errorf("got %d warnings, want %d:\n%s", got, want, &out)
			}
			time.Sleep(errorLogInterval)
		}
	})
}
