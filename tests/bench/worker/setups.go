package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/rs/zerolog"
	"github.com/sirupsen/logrus"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/logbraid/logbraid/pkg/publisher"
)

// A setup is a logging library as a program configures it, whether its records go to a file or to logbraid.
type setup struct {
	configure func(*publisher.Config) // may be nil
	connect   func(to destination, fields fieldsFunc) (log func(msg string, i int))
}

// setups are what BENCH_SETUP may be.
var setups = map[string]setup{
	"logrus-wrapper":  {connect: logrusWith(func(l *logrus.Logger) { l.SetFormatter(new(utcFormatter)) })},
	"logrus-layout":   {connect: logrusWith(func(l *logrus.Logger) { l.SetFormatter(textLayout{}) })},
	"logrus-opt-out":  {connect: logrusWith(func(l *logrus.Logger) { l.SetFormatter(new(optedOutFormatter)) })},
	"logrus-no-check": {connect: wrapperWithoutCheck},
	"logrus-hooks": {connect: logrusWith(func(l *logrus.Logger) {
		l.SetFormatter(new(logrus.JSONFormatter))
		l.SetReportCaller(true)
		l.AddHook(serviceHook{})
	})},
	"slog":    {configure: func(cfg *publisher.Config) { cfg.ReplaceAttr, cfg.Caller = hideToken, true }, connect: configuredSlog},
	"zap":     {connect: productionZap},
	"zerolog": {connect: zerologWithContext},
}

// A destination is a publisher or a file.
type destination struct {
	pub  *publisher.Publisher
	file io.Writer
}

func (d destination) writer() io.Writer {
	if d.pub != nil {
		return d.pub.Writer(publisher.LineOptions{})
	}
	return d.file
}

// A fieldsFunc appends the keys and values of record i, in turns.
type fieldsFunc func(dst []any, i int) []any

func smallFields(dst []any, i int) []any {
	return append(dst, "rows", i, "table", "orders", "took", 0.25, "cached", i%3 == 0, "token", "9f1c2b7e")
}

var (
	longQuery  = strings.Repeat("SELECT \"id\", total FROM orders\n WHERE total < 100 AND region = 'eu-west' UNION ", 20)
	errRefused = errors.New(`get "https://pricing.internal/v2/rates?from=USD&to=EUR": dial tcp 10.0.3.7:443: connection refused`)
	headers    = map[string]any{"accept": "application/json", "length": 5120, "via": []string{"edge-3", "gateway"}}
)

// largeFields give a record of about 2.5 kB.
func largeFields(dst []any, i int) []any {
	return append(smallFields(dst, i), "query", longQuery, "error", errRefused, "headers", headers, "wait", time.Duration(i)*time.Microsecond,
		"method", "POST", "path", "/api/v2/orders/8412/items", "status", 502, "client", "203.0.113.7", "customer", "Müller & Söhne",
		"agent", "Mozilla/5.0 (X11; Linux x86_64) Gecko/20100101 Firefox/140.0")
}

// setupFromEnv returns the worker's setup, which is the zero value if it has none, and the fields of its records.
func setupFromEnv() (setup, fieldsFunc) {
	if os.Getenv("BENCH_LARGE") != "" {
		return setups[os.Getenv("BENCH_SETUP")], largeFields
	}
	return setups[os.Getenv("BENCH_SETUP")], smallFields
}

func logrusWith(configure func(*logrus.Logger)) func(destination, fieldsFunc) func(string, int) {
	return func(to destination, fields fieldsFunc) func(string, int) {
		l := logrus.New()
		configure(l)
		if to.pub != nil {
			to.pub.InstallLogrus(l)
		} else {
			l.SetOutput(to.file)
		}
		var pairs []any
		return func(msg string, i int) {
			pairs = fields(pairs[:0], i)
			data := make(logrus.Fields, len(pairs)/2)
			for pair := range slices.Chunk(pairs, 2) {
				data[pair[0].(string)] = pair[1]
			}
			l.WithFields(data).Info(msg)
		}
	}
}

type utcFormatter struct{ logrus.JSONFormatter }

func (f *utcFormatter) Format(e *logrus.Entry) ([]byte, error) {
	e.Time = e.Time.UTC()
	return f.JSONFormatter.Format(e)
}

type optedOutFormatter struct{ utcFormatter }

func (*optedOutFormatter) LogbraidMasks() bool { return false }

// wrapperWithoutCheck is the least that any check for masks could cost: a hook calls the formatter once, and ignores its text.
func wrapperWithoutCheck(to destination, fields fieldsFunc) func(string, int) {
	return logrusWith(func(l *logrus.Logger) {
		l.SetFormatter(new(optedOutFormatter))
		if to.pub != nil {
			l.AddHook(&formatHook{formatter: l.Formatter})
		}
	})(to, fields)
}

// A formatHook serves one goroutine.
type formatHook struct {
	formatter logrus.Formatter
	buffer    bytes.Buffer
}

func (*formatHook) Levels() []logrus.Level { return logrus.AllLevels }

func (h *formatHook) Fire(e *logrus.Entry) error {
	h.buffer.Reset()
	e.Buffer = &h.buffer // as logrus does for its output
	_, err := h.formatter.Format(e)
	e.Buffer = nil
	return err
}

type textLayout struct{}

func (textLayout) Format(e *logrus.Entry) ([]byte, error) {
	line := fmt.Appendf(nil, "%s [%s] %s", e.Time.Format("2006-01-02 15:04:05.000"), strings.ToUpper(e.Level.String()), e.Message)
	for _, key := range slices.Sorted(maps.Keys(e.Data)) {
		line = fmt.Appendf(line, " %s=%v", key, e.Data[key])
	}
	return append(line, '\n'), nil
}

// A serviceHook adds a field, and hides another.
type serviceHook struct{}

func (serviceHook) Levels() []logrus.Level { return logrus.AllLevels }

func (serviceHook) Fire(e *logrus.Entry) error {
	e.Data["service"] = "billing"
	e.Data["token"] = "***"
	return nil
}

func hideToken(_ []string, a slog.Attr) slog.Attr {
	if a.Key == "token" {
		return slog.String(a.Key, "***")
	}
	return a
}

func configuredSlog(to destination, fields fieldsFunc) func(string, int) {
	var handler slog.Handler = slog.NewJSONHandler(to.file, &slog.HandlerOptions{ReplaceAttr: hideToken, AddSource: true})
	if to.pub != nil {
		handler = to.pub.SlogHandler()
	}
	l := slog.New(handler).With("service", "billing").WithGroup("request")
	var pairs []any
	return func(msg string, i int) {
		pairs = fields(pairs[:0], i)
		l.Info(msg, pairs...)
	}
}

func productionZap(to destination, fields fieldsFunc) func(string, int) {
	core := zapcore.NewCore(zapcore.NewJSONEncoder(zap.NewProductionEncoderConfig()), zapcore.AddSync(to.writer()), zap.InfoLevel)
	l := zap.New(core, zap.AddCaller()).Named("etl").Sugar().With("service", "billing")
	var pairs []any
	return func(msg string, i int) {
		pairs = fields(pairs[:0], i)
		l.Infow(msg, pairs...)
	}
}

func zerologWithContext(to destination, fields fieldsFunc) func(string, int) {
	l := zerolog.New(to.writer()).With().Timestamp().Str("service", "billing").Logger()
	var pairs []any
	return func(msg string, i int) {
		pairs = fields(pairs[:0], i)
		l.Info().Fields(pairs).Msg(msg)
	}
}
