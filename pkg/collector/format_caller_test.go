package collector

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/internal/handler/handlerurl"
	"github.com/logbraid/logbraid/pkg/record"
)

const lineWithCaller = `{"time":"2026-11-21T10:00:00.000000000Z","level":%q,"logger":%q,"msg":"m","file":"x","caller":%q}`

func formatCallerLine(e *logrus.Entry) ([]byte, error) { return fmt.Append(nil, e.Caller.Line), nil }

type embeddingFormatter struct {
	logrus.TextFormatter
	format formatFunc
}

func (f *embeddingFormatter) Format(e *logrus.Entry) ([]byte, error) { return f.format(e) }

func TestCallerIsChosenOnceForEachHandler(t *testing.T) {
	for name, tt := range map[string]struct {
		format     formatFunc
		embeds     bool
		want       string // for the last record
		extraCalls int
	}{
		"needs the caller":            {format: formatCallerLine, want: "7"},
		"embeds and needs the caller": {format: formatCallerLine, embeds: true, want: "7", extraCalls: 1},
		"delegates": {
			format:     (&logrus.TextFormatter{DisableTimestamp: true}).Format,
			want:       `level=error msg=m caller="a.go:7" file=x seq=0`,
			extraCalls: 1,
		},
		"needs the function, for errors only": {
			format: func(e *logrus.Entry) ([]byte, error) {
				if e.Caller != nil && e.Level == logrus.ErrorLevel {
					return []byte(e.Caller.Function[:strings.LastIndex(e.Caller.Function, ".")]), nil
				}
				return []byte("-"), nil
			},
			want:       "-",
			extraCalls: 1,
		},
		"needs the caller and repeats it": {
			format: func(e *logrus.Entry) ([]byte, error) {
				return fmt.Appendf(nil, "%s:%d %s", e.Caller.File, e.Caller.Line, e.Data["caller"]), nil
			},
			want:       "a.go:7 a.go:7",
			extraCalls: 1,
		},
	} {
		calls := 0
		counted := formatFunc(func(e *logrus.Entry) ([]byte, error) {
			calls++
			return tt.format(e)
		})
		custom := customFormat{counted, &failureReporter{reporter: newReporter(slog.New(slog.DiscardHandler))}, new(atomic.Uint64)}
		if tt.embeds {
			custom.formatter = &embeddingFormatter{format: counted}
		}
		render := newRenderer(handlerurl.Spec{Format: "own"}, false, custom)
		levels := []string{"info", "error", "error", "error"}
		var got []byte
		for _, level := range levels {
			got = render(nil, fmt.Appendf(nil, lineWithCaller, level, "", "a.go:7"))
		}
		if string(got) != tt.want+"\n" || custom.errorCount.Load() != 0 || calls != len(levels)+tt.extraCalls {
			t.Errorf("%s: got %q after %d calls and %d failures, want %q after %d and none",
				name, got, calls, custom.errorCount.Load(), tt.want, len(levels)+tt.extraCalls)
		}
	}
}

func TestFormatterKeepsTheCallerAfterAnUnrelatedError(t *testing.T) {
	calls := 0
	failsOnce := formatFunc(func(e *logrus.Entry) ([]byte, error) {
		calls++
		if calls == 1 {
			return nil, errors.New("not ready")
		}
		//lint:ignore SA1019 Formatters still call it.
		return fmt.Append(nil, e.HasCaller()), nil
	})
	custom := customFormat{failsOnce, &failureReporter{reporter: newReporter(slog.New(slog.DiscardHandler))}, new(atomic.Uint64)}
	render := newRenderer(handlerurl.Spec{Format: "own"}, false, custom)
	line := fmt.Appendf(nil, lineWithCaller, "info", "", "a.go:7")
	render(nil, line)
	if got := string(render(nil, line)); got != "true\n" {
		t.Errorf("got HasCaller %q, want true", got)
	}
}

func TestFormatterFailureOnOwnRecordIsNotReported(t *testing.T) {
	for logger, want := range map[string]int{"logbraid": 0, "etl": 1} {
		reporter := newReporter(slog.New(slog.DiscardHandler))
		custom := customFormat{formatFunc(formatCallerLine), &failureReporter{reporter: reporter}, new(atomic.Uint64)}
		line := fmt.Appendf(nil, lineWithCaller, "info", logger, "")
		got := newRenderer(handlerurl.Spec{Format: "own"}, false, custom)(nil, line)
		if text := record.AppendText(nil, line, record.TextOptions{}); string(got) != string(text) {
			t.Errorf("logger %s: got %q, want %q", logger, got, text)
		}
		if reports := takeBodies(reporter); len(reports) != want || custom.errorCount.Load() != uint64(want) {
			t.Errorf("logger %s: got %d errors and the reports %s, want %d", logger, custom.errorCount.Load(), reports, want)
		}
	}
}
