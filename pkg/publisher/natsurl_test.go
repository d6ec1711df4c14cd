package publisher

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"github.com/logbraid/logbraid/internal/base/diagnostics"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/natsserver"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

type chanWriter chan string

func (d chanWriter) Write(b []byte) (int, error) {
	select {
	case d <- string(b):
	default:
	}
	return len(b), nil
}

// On the program's own NATS server another client may subscribe to everything, so the server sends no "no responders"
// status.
func TestNATSURLWithoutCollectorWarns(t *testing.T) {
	t.Parallel()
	s := natsserver.Start(t, func(*server.Options) {})
	nc := natsclient.Connect(t, s.ClientURL())
	if _, err := nc.SubscribeSync(">"); err != nil || natsclient.Flush(nc) != nil {
		t.Fatalf("subscribe returned %v (connection error: %v), want it and the flush to succeed", err, nc.LastError())
	}
	cfg, err := ConfigFromEnv([]string{"NATS_URL=" + s.ClientURL()})
	testutil.Must(t, err)
	diagnostic := make(chanWriter, 10)
	cfg.Diagnostics = diagnostics.Logfmt(diagnostic, slog.LevelWarn)
	cfg.Console = discardConsole{}
	p, err := New(cfg)
	testutil.Must(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	defer func() {
		soon, cancel := context.WithTimeout(ctx, time.Millisecond)
		defer cancel()
		_ = p.Close(soon)
	}()
	slog.New(p.SlogHandler()).Info("m")
	for text := ""; !strings.Contains(text, "no collector answers at NATS_URL"); {
		select {
		case text = <-diagnostic:
		case <-ctx.Done():
			t.Fatal("timed out, want a warning")
		}
	}
}
