// Logrus is an ordinary logrus program, with a hook, a formatter, ReportCaller and a rotated file. It runs as a master
// with three workers, which all write to logs/orders.log:
//
//	go run ./docs/examples/logrus && tail logs/orders.log
//
// With LOGBRAID_NATS_URL the records go to the collector behind that server, whose handlers then apply.
package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"time"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
)

func main() {
	logrus.SetReportCaller(true)
	logrus.AddHook(releaseHook{})
	if os.Getenv("REGION") != "" {
		publisher.MainWith(func(cfg *publisher.Config) { cfg.ReplaceAttr = hideCard }, work)
	}
	embedded.MainWith(configure, run)
}

// configure moves the formatter and the rotation to the one process that writes the files.
func configure(cfg *embedded.Config) {
	cfg.ReplaceAttr = hideCard
	cfg.Formats = map[string]logrus.Formatter{"line": lineFormatter{}}
	dir := cmp.Or(cfg.Dir, "logs") // cfg.Dir is LOGBRAID_DIR
	cfg.Handlers = []string{
		"json://" + dir + "/app.jsonl",
		"file://" + dir + "/orders.log?format=line&rotate=64KiB&keep=20",
		"console://stderr?level=warn",
	}
}

func run(ctx context.Context, m *embedded.Master) error {
	publisher.Default().InstallLogrus(logrus.StandardLogger())
	logrus.Info("starting")
	self, err := os.Executable()
	if err != nil {
		return err
	}
	regions := []string{"north", "south", "west"}
	errs := make([]error, len(regions))
	var workers sync.WaitGroup
	for i, region := range regions {
		cmd := m.Command(ctx, region, self)
		cmd.Env = append(cmd.Env, "REGION="+region)
		workers.Go(func() { errs[i] = cmd.Run() })
	}
	workers.Wait()
	return errors.Join(errs...)
}

func work(_ context.Context, pub *publisher.Publisher) error {
	pub.InstallLogrus(logrus.StandardLogger())
	for order := range 1000 {
		logrus.WithField("card", "4111-1111").Infof("order %d paid", order)
	}
	return nil
}

func hideCard(_ []string, a slog.Attr) slog.Attr {
	if a.Key == "card" {
		return slog.String(a.Key, "***")
	}
	return a
}

// releaseHook adds the program's release to each entry.
type releaseHook struct{}

func (releaseHook) Levels() []logrus.Level { return logrus.AllLevels }

func (releaseHook) Fire(e *logrus.Entry) error {
	e.Data["release"] = "1.4.2"
	return nil
}

type lineFormatter struct{}

func (lineFormatter) Format(e *logrus.Entry) ([]byte, error) {
	line := fmt.Appendf(nil, "%s %s [%s] %s", e.Time.Local().Format(time.DateTime), e.Level, e.Data["worker"], e.Message)
	if e.Caller != nil {
		line = fmt.Appendf(line, " (%s:%d)", e.Caller.File, e.Caller.Line)
	}
	return append(line, '\n'), nil
}
