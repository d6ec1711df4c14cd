package publisher

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/tests/lib/natsserver"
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
	nc, err := nats.Connect(s.ClientURL(), nats.Timeout(time.Minute))
	if err != nil {
		t.Fatal(err)
	}
	defer nc.Close()
	if _, err := nc.SubscribeSync(">"); err != nil || nc.Flush() != nil {
		t.Fatal(err)
	}
	cfg, err := ConfigFromEnv([]string{"NATS_URL=" + s.ClientURL()})
	if err != nil {
		t.Fatal(err)
	}
	diagnostic := make(chanWriter, 10)
	cfg.Diagnostics, cfg.Console = warningsTo(diagnostic), discardConsole{}
	p, err := New(cfg)
	if err != nil {
		t.Fatal(err)
	}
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
			t.Fatal("nothing was said")
		}
	}
}
