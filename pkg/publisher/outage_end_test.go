package publisher_test

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const outageEnd = `level=INFO msg="connected to NATS; the outage is over"`

func openWithWarnings(t *testing.T, cfg publisher.Config) (*publisher.Publisher, *testutil.Buffer) {
	warnings := new(testutil.Buffer)
	cfg.Diagnostics = slog.New(slog.NewTextHandler(warnings, &slog.HandlerOptions{Level: slog.LevelWarn}))
	return open(t, cfg), warnings
}

func awaitText(t *testing.T, b *testutil.Buffer, text string) {
	t.Helper()
	testutil.Until(t, text, func() bool { return strings.Contains(b.String(), text) })
}

func TestOutageEndsWithAnAcknowledgement(t *testing.T) {
	t.Parallel()
	b := startServer(t)
	b.stop()
	p, warnings := openWithWarnings(t, config(b))
	p.Logger("l").Info("0")
	awaitText(t, warnings, `msg="NATS connection"`)
	b.start()
	awaitText(t, warnings, "no collector is listening")
	if strings.Contains(warnings.String(), outageEnd) {
		t.Errorf("got an end before any acknowledgement:\n%s", warnings)
	}
	startCollector(t, b, nil)
	mustClose(t, p)
	if got := strings.Count(warnings.String(), outageEnd); got != 1 {
		t.Errorf("got %d ends, want 1:\n%s", got, warnings)
	}
}

func TestOutageOfIdleWorkerEndsWithTheConnection(t *testing.T) {
	t.Parallel()
	b := startServer(t)
	_, warnings := openWithWarnings(t, config(b))
	b.stop()
	awaitText(t, warnings, "level=WARN")
	b.start()
	awaitText(t, warnings, outageEnd)
}
