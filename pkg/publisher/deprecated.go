package publisher

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"runtime/debug"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/codec/redact"
	"github.com/logbraid/logbraid/internal/codec/units"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/worker/bridge"
	"github.com/logbraid/logbraid/internal/worker/sender"
	"github.com/logbraid/logbraid/pkg/natsserver"
	"github.com/logbraid/logbraid/pkg/record"
)

// Deprecated: Leave the field of [Config] zero to get its default.
const (
	DefaultPrefix       = wire.DefaultPrefix
	DefaultStream       = wire.DefaultStream
	DefaultLevels       = "info"
	DefaultBuffer       = defaultBufferSize
	DefaultBatch        = sender.DefaultBatchSize
	DefaultMaxRecord    = defaultMaxRecord
	DefaultBlockTimeout = defaultTimeout
	DefaultCloseTimeout = defaultTimeout
)

// Deprecated: Set [Config.Overflow] to "block" or "shed".
const (
	Block = overflowBlock
	Shed  = overflowShed
)

// Deprecated: Use [slog.Attr].
type Field = slog.Attr

// Deprecated: Use [natsserver.Config].
type Connection = natsserver.Config

// Deprecated: Use [LineOptions].
type LinesOptions = LineOptions

// Deprecated: Use [LineOptions].
type WriterOptions = LineOptions

// Deprecated: Use string.
type Overflow = string

// Deprecated: Use func(context.Context) []slog.Attr.
type ContextFunc = func(ctx context.Context) []slog.Attr

// Deprecated: Use [slog.Any].
func Any(key string, value any) Field { return slog.Any(key, value) }

// Deprecated: Use [slog.Bool].
func Bool(key string, value bool) Field { return slog.Bool(key, value) }

// Deprecated: Use [slog.Duration].
func Duration(key string, value time.Duration) Field { return slog.Duration(key, value) }

// Deprecated: Use [slog.Float64].
func Float64(key string, value float64) Field { return slog.Float64(key, value) }

// Deprecated: Use [slog.Int].
func Int(key string, value int) Field { return slog.Int(key, value) }

// Deprecated: Use [slog.Int64].
func Int64(key string, value int64) Field { return slog.Int64(key, value) }

// Deprecated: Use [slog.String].
func String(key string, value string) Field { return slog.String(key, value) }

// Deprecated: Use [slog.Time].
func Time(key string, value time.Time) Field { return slog.Time(key, value) }

// Deprecated: Use [slog.Uint64].
func Uint64(key string, value uint64) Field { return slog.Uint64(key, value) }

// Deprecated: Use [slog.GroupAttrs].
func Group(key string, attrs ...slog.Attr) Field { return slog.GroupAttrs(key, attrs...) }

// Deprecated: Pass the [slog.Attr] itself.
func Attr(a slog.Attr) Field { return a }

// Deprecated: Use slog.Any("error", err).
func Err(err error) Field { return slog.Any("error", err) }

// Deprecated: Use [Publisher.Logger].
func (p *Publisher) Named(name string) *Logger { return p.Logger(name) }

// Deprecated: Use [Logger.Enabled].
func (p *Publisher) Enabled(logger string, level record.Level) bool { return level >= p.Level(logger) }

// SetLevels replaces all levels by a list such as "info,etl.load=debug".
//
// Deprecated: Use [Config.Levels] or [Publisher.SetLevel].
func (p *Publisher) SetLevels(list string) error {
	levels, err := units.ParseLevels(list)
	if err != nil {
		return err
	}
	p.changeLevels(func(s *levelSet) { s.replace(levels) })
	return nil
}

// Deprecated: Keep the name that you gave to [Publisher.Logger].
func (l *Logger) Name() string { return l.name }

// Named returns a child logger of l: "etl" and "load" make "etl.load".
//
// Deprecated: Use [Publisher.Logger] with the whole name.
func (l *Logger) Named(name string) *Logger {
	if l.name != "" && name != "" {
		name = "." + name
	}
	return &Logger{pub: l.pub, name: l.name + name, prefix: l.prefix, callerSkip: l.callerSkip}
}

// WithCaller returns a logger whose records include the call site, skip frames further up.
//
// Deprecated: Use [Config.Caller].
func (l *Logger) WithCaller(skip int) *Logger {
	return &Logger{pub: l.pub, name: l.name, prefix: l.prefix, callerSkip: callerDepth + max(skip, 0)}
}

// Fatal logs at level fatal, flushes, runs logrus's exit handlers and exits with code 1.
//
// Deprecated: Use [Logger.Critical] and os.Exit.
func (l *Logger) Fatal(msg string, attrs ...slog.Attr) {
	l.withExitFlush().log(record.Fatal, msg, attrs)
	exitThroughLogrus(1)
}

// Panic logs at level panic, flushes, and panics with msg.
//
// Deprecated: Use panic; a deferred [Publisher.Close] logs it.
func (l *Logger) Panic(msg string, attrs ...slog.Attr) {
	l.withExitFlush().log(record.Panic, msg, attrs)
	panic(msg)
}

// Recover, when deferred, recovers a panic and logs it at level error.
//
// Deprecated: Use recover and [Logger.Exception].
func (l *Logger) Recover(msg string, attrs ...slog.Attr) {
	if v := recover(); v != nil {
		l.Error(msg, l.pub.withPanic(v, attrs)...)
	}
}

// Recover is [Logger.Recover] of the root logger of [Default].
//
// Deprecated: Use recover and [Exception].
func Recover(msg string, attrs ...slog.Attr) {
	if v := recover(); v != nil {
		Error(msg, Default().withPanic(v, attrs)...)
	}
}

// Repanic, when deferred, logs a panic, flushes, and re-panics.
//
// Deprecated: Defer [Publisher.Close], or set [Config.BufferDir] to log a panic in any goroutine.
func (l *Logger) Repanic(msg string, attrs ...slog.Attr) {
	if v := recover(); v != nil {
		l.withExitFlush().Log(record.Panic, msg, l.pub.withPanic(v, attrs)...)
		panic(v)
	}
}

func (p *Publisher) withPanic(v any, attrs []slog.Attr) []slog.Attr {
	var text string
	if _, isError := v.(error); isError {
		text = encode.RedactURLs(fmt.Sprint(v)) // the rules get it with the record
	} else {
		rules := redact.Rules{Original: p.current().replaceOriginal(), Func: p.current().replaceAttr()}
		text = strings.TrimPrefix(rules.PanicText(v), wire.PanicMsgPrefix)
	}
	return append([]slog.Attr{slog.String("error", text), slog.String("stack", string(debug.Stack()))}, attrs...)
}

// MainContext calls run with a context that a signal cancels, closes [Default], and exits with run's code.
//
// Deprecated: Use [Main].
func MainContext(run func(ctx context.Context) int) {
	closeDefault := func() {
		if l := processDefault.root.Load(); l != nil {
			SetDefault(nil)
			if err := l.pub.Close(context.Background()); err != nil {
				fmt.Fprintln(os.Stderr, "logbraid:", err)
			}
		}
	}
	defer func() {
		if v := recover(); v != nil {
			Default().logPanic(v)
			closeDefault()
			panic(v)
		}
	}()
	ctx, cancel := bridge.SignalContext()
	defer cancel(nil)
	code := run(ctx)
	closeDefault()
	exitThroughLogrus(code)
}

// Deprecated: Run "logbraid drain", or start a publisher with the directory as [Config.BufferDir].
type DrainConfig struct {
	Dir              string
	Conn             natsserver.Config
	Delivery         string // ignored: either works
	Stream           string
	BatchCompression string
	Diagnostics      *slog.Logger
}

// Deprecated: Run "logbraid drain", or start a publisher with the directory as [Config.BufferDir].
type DrainReport = sender.Report

// Deprecated: Run "logbraid drain", or start a publisher with the directory as [Config.BufferDir].
type DrainedRun = sender.Run

// Drain delivers the buffer files of dead processes in a directory.
//
// Deprecated: Run "logbraid drain", or start a publisher with the directory as [Config.BufferDir].
func Drain(ctx context.Context, cfg DrainConfig) (DrainReport, error) {
	return sender.Drain(ctx, sender.DrainConfig{Dir: cfg.Dir, Target: sender.Target{
		NATS: cfg.Conn, Stream: cfg.Stream, BatchCompression: cfg.BatchCompression, Diagnostics: cfg.Diagnostics,
	}})
}
