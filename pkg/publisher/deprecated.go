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

// The defaults of [Config].
//
// Deprecated: Leave the field zero.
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

// The values of Config.Overflow.
//
// Deprecated: Use "block" and "shed".
const (
	Block = overflowBlock
	Shed  = overflowShed
)

// Field is an earlier name.
//
// Deprecated: Use [slog.Attr].
type Field = slog.Attr

// Connection is an earlier name.
//
// Deprecated: Use [natsserver.Config].
type Connection = natsserver.Config

// LinesOptions is an earlier name.
//
// Deprecated: Use [LineOptions].
type LinesOptions = LineOptions

// WriterOptions is an earlier name.
//
// Deprecated: Use [LineOptions].
type WriterOptions = LineOptions

// Overflow is the type of Config.Overflow.
//
// Deprecated: Use string.
type Overflow = string

// ContextFunc is the type of Config.ContextAttrs.
//
// Deprecated: Use the function type.
type ContextFunc = func(ctx context.Context) []slog.Attr

// Any returns an attribute.
//
// Deprecated: Use [slog.Any].
func Any(key string, value any) slog.Attr { return slog.Any(key, value) }

// Bool returns an attribute.
//
// Deprecated: Use [slog.Bool].
func Bool(key string, value bool) slog.Attr { return slog.Bool(key, value) }

// Duration returns an attribute.
//
// Deprecated: Use [slog.Duration].
func Duration(key string, value time.Duration) slog.Attr { return slog.Duration(key, value) }

// Float64 returns an attribute.
//
// Deprecated: Use [slog.Float64].
func Float64(key string, value float64) slog.Attr { return slog.Float64(key, value) }

// Int returns an attribute.
//
// Deprecated: Use [slog.Int].
func Int(key string, value int) slog.Attr { return slog.Int(key, value) }

// Int64 returns an attribute.
//
// Deprecated: Use [slog.Int64].
func Int64(key string, value int64) slog.Attr { return slog.Int64(key, value) }

// String returns an attribute.
//
// Deprecated: Use [slog.String].
func String(key string, value string) slog.Attr { return slog.String(key, value) }

// Time returns an attribute.
//
// Deprecated: Use [slog.Time].
func Time(key string, value time.Time) slog.Attr { return slog.Time(key, value) }

// Uint64 returns an attribute.
//
// Deprecated: Use [slog.Uint64].
func Uint64(key string, value uint64) slog.Attr { return slog.Uint64(key, value) }

// Group returns an attribute that holds others.
//
// Deprecated: Use [slog.GroupAttrs].
func Group(key string, attrs ...slog.Attr) slog.Attr { return slog.GroupAttrs(key, attrs...) }

// Attr returns a.
//
// Deprecated: Use a itself.
func Attr(a slog.Attr) slog.Attr { return a }

// Err is the record's error.
//
// Deprecated: Use slog.Any("error", err).
func Err(err error) slog.Attr { return slog.Any("error", err) }

// Named returns a logger.
//
// Deprecated: Use [Publisher.Logger].
func (p *Publisher) Named(name string) *Logger { return p.Logger(name) }

// Enabled reports whether a logger logs a level.
//
// Deprecated: Use [Logger.Enabled].
func (p *Publisher) Enabled(logger string, level record.Level) bool { return level >= p.Level(logger) }

// SetLevels replaces all levels by a list such as "info,etl.load=debug".
//
// Deprecated: Use Config.Levels or [Publisher.SetLevel].
func (p *Publisher) SetLevels(list string) error {
	levels, err := units.ParseLevels(list)
	if err != nil {
		return err
	}
	p.changeLevels(func(s *levelSet) { s.replace(levels) })
	return nil
}

// Name returns the logger's name.
//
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
// Deprecated: Use Config.Caller.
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
// Deprecated: With Config.BufferDir every panic is logged.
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

// DrainConfig specifies which buffer files to drain, and where to send their records.
//
// Deprecated: Run "collector drain", or start a publisher with that BufferDir.
type DrainConfig struct {
	Dir              string
	Conn             natsserver.Config
	Delivery         string // ignored: either works
	Stream           string
	BatchCompression string
	Diagnostics      *slog.Logger
}

// DrainReport is what [Drain] found and did.
//
// Deprecated: Run "collector drain", or start a publisher with that BufferDir.
type DrainReport = sender.Report

// DrainedRun is the result of draining a dead process's buffer.
//
// Deprecated: Run "collector drain", or start a publisher with that BufferDir.
type DrainedRun = sender.Run

// Drain delivers the buffer files of dead processes in a directory.
//
// Deprecated: Run "collector drain", or start a publisher with that BufferDir.
func Drain(ctx context.Context, cfg DrainConfig) (DrainReport, error) {
	return sender.Drain(ctx, sender.DrainConfig{Dir: cfg.Dir, Target: sender.Target{
		NATS: cfg.Conn, Stream: cfg.Stream, BatchCompression: cfg.BatchCompression, Diagnostics: cfg.Diagnostics,
	}})
}
