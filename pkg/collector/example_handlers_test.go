package collector_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"log/slog"
	"os"
	"slices"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/record"
)

// runJob logs two records through a master, which passes Extra, Formats and Handlers on to its collector.
func runJob(cfg embedded.Config) {
	dir, err := os.MkdirTemp("", "logs")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	cfg.Dir = dir
	cfg.ConsoleErr = io.Discard
	m, err := embedded.Start(context.Background(), cfg)
	if err != nil {
		log.Fatal(err)
	}
	pub, err := m.Publisher("w1")
	if err != nil {
		log.Fatal(err)
	}
	logger := slog.New(pub.SlogHandler()).With("logger", "load")
	logger.Info("loaded", "rows", 120)
	logger.Error("insert failed", "error", errors.New("duplicate key"))
	if err := m.Close(context.Background()); err != nil {
		log.Print(err)
	}
}

func ExampleUserHandler() {
	failures := collector.UserHandler{
		Name:   "failures",
		Filter: record.Filter{Level: record.Error},
		Handle: func(lines collector.Lines) error {
			for line := range lines.All() {
				r, err := record.Parse(line)
				if err != nil {
					return err
				}
				fmt.Println(r.Worker, "needs attention:", r.Msg)
			}
			return nil
		},
	}
	runJob(embedded.Config{Extra: []collector.UserHandler{failures}})
	// Output: w1 needs attention: insert failed
}

func ExampleToSlog() {
	shorten := func(_ []string, a slog.Attr) slog.Attr {
		if slices.Contains([]string{"time", "app", "caller", "run", "seq"}, a.Key) {
			return slog.Attr{}
		}
		return a
	}
	h := slog.NewTextHandler(os.Stdout, &slog.HandlerOptions{Level: slog.LevelError, ReplaceAttr: shorten})
	runJob(embedded.Config{Extra: []collector.UserHandler{collector.ToSlog("logfmt", h)}})
	// Output: level=ERROR msg="insert failed" error="duplicate key" logger=load worker=w1
}

// pagerHook takes the place of a hook for Sentry or syslog.
type pagerHook struct{}

func (pagerHook) Levels() []logrus.Level { return []logrus.Level{logrus.ErrorLevel, logrus.FatalLevel} }

func (pagerHook) Fire(e *logrus.Entry) error {
	_, err := fmt.Printf("%s: %s: %v\n", e.Data["worker"], e.Message, e.Data[logrus.ErrorKey])
	return err
}

func ExampleToLogrus() {
	runJob(embedded.Config{Extra: []collector.UserHandler{collector.ToLogrus("pager", pagerHook{})}})
	// Output: w1: insert failed: duplicate key
}

type shortFormatter struct{}

func (shortFormatter) Format(e *logrus.Entry) ([]byte, error) {
	return fmt.Appendf(nil, "[%s] %s: %s\n", e.Level, e.Data["worker"], e.Message), nil
}

// A handler selects a logrus formatter by its name in Formats.
func ExampleConfig_formats() {
	runJob(embedded.Config{
		Formats:  map[string]logrus.Formatter{"short": shortFormatter{}},
		Handlers: []string{"console://stdout?format=short&logger=load"},
	})
	// Output:
	// [info] w1: loaded
	// [error] w1: insert failed
}
