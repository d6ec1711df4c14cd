// Command adapter is a master that logs 200,000 records into DIR, and passes each to an slog handler or a logrus hook.
//
//	adapter ToSlog|ToLogrus|none DIR
package main

import (
	"context"
	"io"
	"log"
	"log/slog"
	"os"

	"github.com/sirupsen/logrus"
	"github.com/sirupsen/logrus/hooks/writer"

	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/tests/bench/job"
)

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: adapter ToSlog|ToLogrus|none DIR")
	}
	if err := run(os.Args[1], os.Args[2]); err != nil {
		log.Fatal(err)
	}
}

func run(adapter, dir string) error {
	cfg := embedded.Config{Dir: dir, ConsoleErr: io.Discard}
	switch adapter {
	case "ToSlog":
		cfg.Extra = append(cfg.Extra, collector.ToSlog("slog", slog.NewJSONHandler(io.Discard, nil)))
	case "ToLogrus":
		hook := &writer.Hook{Writer: io.Discard, LogLevels: logrus.AllLevels}
		cfg.Extra = append(cfg.Extra, collector.ToLogrus("logrus", hook))
	}
	m, err := embedded.Start(context.Background(), cfg)
	if err != nil {
		return err
	}
	p, err := m.Publisher("w1")
	if err != nil {
		return err
	}
	logger := slog.New(p.SlogHandler())
	job.Job{Records: 200_000}.Each(func(msg string, i int) { logger.Info(msg, "rows", i, "table", "orders", "took", 0.25) })
	return m.Close(context.Background())
}
