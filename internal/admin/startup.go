package admin

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync/atomic"
	"time"
)

// A startupState keeps the collector's last warning, to explain why a slow start has not finished.
type startupState struct {
	began   time.Time
	warning atomic.Pointer[string]
}

func newStartup() *startupState { return &startupState{began: time.Now()} }

func (s *startupState) String() string {
	text := fmt.Sprintf("the collector is starting (%s so far)", time.Since(s.began).Round(time.Second))
	if warning := s.warning.Load(); warning != nil {
		text += ": " + *warning
	}
	return text
}

// gate returns a handler that responds with 503 and the startup state until started returns true. /livez and /metrics always
// go to next.
func (s *startupState) gate(next http.Handler, started func() bool) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if started() || r.URL.Path == "/livez" || r.URL.Path == "/metrics" {
			next.ServeHTTP(w, r)
			return
		}
		http.Error(w, s.String(), http.StatusServiceUnavailable)
	})
}

// withWarningRecorder returns a logger that records the last warning and forwards everything to log.
func (s *startupState) withWarningRecorder(log *slog.Logger) *slog.Logger {
	return slog.New(warningRecorder{log.Handler(), &s.warning})
}

// warningRecorder is a slog.Handler that keeps the text of the last warning.
type warningRecorder struct {
	next slog.Handler
	last *atomic.Pointer[string]
}

func (w warningRecorder) Enabled(ctx context.Context, level slog.Level) bool {
	return level >= slog.LevelWarn || w.next.Enabled(ctx, level)
}

func (w warningRecorder) Handle(ctx context.Context, r slog.Record) error {
	if r.Level >= slog.LevelWarn {
		text := r.Message
		for a := range r.Attrs {
			if a.Key == "error" || a.Key == "reason" {
				text += ": " + a.Value.String()
			}
		}
		w.last.Store(&text)
	}
	if !w.next.Enabled(ctx, r.Level) {
		return nil
	}
	return w.next.Handle(ctx, r)
}

// Unwrap is for diagnostics.Shows.
func (w warningRecorder) Unwrap() slog.Handler { return w.next }

func (w warningRecorder) WithAttrs(attrs []slog.Attr) slog.Handler {
	return warningRecorder{w.next.WithAttrs(attrs), w.last}
}

func (w warningRecorder) WithGroup(name string) slog.Handler {
	return warningRecorder{w.next.WithGroup(name), w.last}
}

// NotifySystemd sends a state such as READY=1 to the socket that systemd names in $NOTIFY_SOCKET for a service of
// Type=notify. Without a socket it does nothing. See sd_notify(3).
func NotifySystemd(socket, state string) error {
	if socket == "" {
		return nil
	}
	c, err := net.Dial("unixgram", socket)
	if err != nil {
		return err
	}
	defer c.Close()
	_, err = c.Write([]byte(state))
	return err
}
