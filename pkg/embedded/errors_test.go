package embedded_test

import (
	"context"
	"errors"
	"io"
	"path/filepath"
	"testing"

	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/natsserver"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func errorOf[T any](_ T, err error) error { return err }

// firstReadError returns the error of a consumer's start, or else of its loop.
func firstReadError(ctx context.Context, paths ...string) error {
	c, err := consumer.Start(ctx, consumer.Config{Dirs: paths})
	if err != nil {
		return err
	}
	defer c.Close()
	for _, err := range c.Records(ctx) {
		if err != nil {
			return err
		}
	}
	return nil
}

func TestErrorsMatchOnlyTheirSentinel(t *testing.T) {
	ctx := t.Context()
	locked, empty := t.TempDir(), t.TempDir()
	cfg := embedded.Config{Dir: locked, FSync: "never", ConsoleErr: io.Discard}
	m := testutil.Value(embedded.Start(ctx, cfg))
	defer m.Close(ctx)
	server := natsserver.Config{URL: m.URL()}

	check := func(name string, err, want error) {
		t.Helper()
		for _, sentinel := range []error{collector.ErrLocked, consumer.ErrNoLog, publisher.ErrInvalidConfig} {
			if got := errors.Is(err, sentinel); got != (sentinel == want) {
				t.Errorf("%s: errors.Is(%v, %q) = %v, want %v", name, err, sentinel, got, !got)
			}
		}
	}
	check("second master", errorOf(embedded.Start(ctx, cfg)), collector.ErrLocked)
	check("second collector", errorOf(collector.Start(ctx, collector.Config{Dir: locked, NATS: server})), collector.ErrLocked)
	check("Recover in use", collector.Recover(ctx, locked), collector.ErrLocked)

	check("Recover without a log", collector.Recover(ctx, empty), collector.ErrNoLog)
	check("empty directory", firstReadError(ctx, empty), consumer.ErrNoLog)
	check("missing directory", firstReadError(ctx, filepath.Join(empty, "logs")), consumer.ErrNoLog)
	check("missing file", firstReadError(ctx, filepath.Join(empty, "app.jsonl")), consumer.ErrNoLog)
	check("one of two directories", firstReadError(ctx, locked, empty), consumer.ErrNoLog)

	t.Setenv("LOGBRAID_DIR", empty)
	t.Setenv("LOGBRAID_NATS_TLS_FIRST", "perhaps")
	check("embedded.FromEnv", errorOf(embedded.FromEnv(ctx)), embedded.ErrInvalidConfig)
	check("embedded.ConfigFromEnv", errorOf(embedded.ConfigFromEnv()), embedded.ErrInvalidConfig)
	check("collector.ConfigFromEnv", errorOf(collector.ConfigFromEnv(nil)), collector.ErrInvalidConfig)
	check("consumer.ConfigFromEnv", errorOf(consumer.ConfigFromEnv(nil)), consumer.ErrInvalidConfig)
	check("publisher.ConfigFromEnv", errorOf(publisher.ConfigFromEnv(nil)), publisher.ErrInvalidConfig)

	cfg.FSync = "often"
	badHandler := collector.Config{Dir: empty, NATS: server, Handlers: []string{"fax://office"}}
	check("embedded.Start", errorOf(embedded.Start(ctx, cfg)), embedded.ErrInvalidConfig)
	check("collector.Start", errorOf(collector.Start(ctx, badHandler)), collector.ErrInvalidConfig)
	check("consumer.Start", errorOf(consumer.Start(ctx, consumer.Config{Dir: empty, UntilEnd: true})), consumer.ErrInvalidConfig)
	check("publisher.New", errorOf(publisher.New(publisher.Config{Buffer: 1, Levels: "loud"})), publisher.ErrInvalidConfig)
}
