package frontends

import (
	"context"
	"io"
	"log/slog"
	"testing"

	"github.com/rs/zerolog"
	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The event of all benchmarks: 80 bytes of message, a logger's name, three fields.
const (
	benchLogger = "etl.load"
	benchMsg    = "loaded the rows of one file into the table of the day, checked and without error"
	benchFile   = "2026-11-21.csv"
	benchRows   = 120
)

// discardPublisher is a publisher that encodes each record and throws it away.
func discardPublisher(t testing.TB) *publisher.Publisher {
	t.Helper()
	p, err := publisher.New(publisher.Config{Console: io.Discard})
	testutil.Must(t, err)
	return p
}

func callNative(p *publisher.Publisher) func() {
	l := p.Logger(benchLogger)
	return func() {
		l.Info(benchMsg, slog.String("file", benchFile), slog.Int("rows", benchRows), slog.Bool("ok", true))
	}
}

func callZerolog() func() {
	l := zerolog.New(io.Discard).With().Timestamp().Str("logger", benchLogger).Logger()
	return func() {
		l.Info().Str("file", benchFile).Int("rows", benchRows).Bool("ok", true).Msg(benchMsg)
	}
}

func callSlog(h slog.Handler) func() {
	l := slog.New(h).With("logger", benchLogger)
	ctx := context.Background()
	return func() {
		l.LogAttrs(ctx, slog.LevelInfo, benchMsg, slog.String("file", benchFile), slog.Int("rows", benchRows), slog.Bool("ok", true))
	}
}

func callLogrus(l *logrus.Logger) func() {
	return func() {
		l.WithFields(logrus.Fields{"file": benchFile, "rows": benchRows, "ok": true}).Info(benchMsg)
	}
}

func hookedLogrus(p *publisher.Publisher) *logrus.Logger {
	l := logrus.New()
	p.InstallLogrus(l)
	return l
}

func jsonLogrus() *logrus.Logger {
	l := logrus.New()
	l.SetOutput(io.Discard)
	l.SetFormatter(&logrus.JSONFormatter{})
	return l
}
