// Master writes the log, and runs four workers.
package main

import (
	"context"
	"fmt"

	"github.com/sirupsen/logrus"
	"golang.org/x/sync/errgroup"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
)

func main() { embedded.MainWith(configure, run) }

func configure(cfg *embedded.Config) {
	cfg.App = "sweep"
	cfg.Handlers = []string{
		"default://", // app.jsonl, app.log, and warnings on the console
		"file://{logger}.log?logger=orders,trades&rotate=24KiB&keep=5",
	}
}

func run(ctx context.Context, m *embedded.Master) error {
	publisher.Default().InstallLogrus(logrus.StandardLogger())
	logrus.Info("search started")

	var workers errgroup.Group
	for i := range 4 {
		workers.Go(m.Command(ctx, fmt.Sprint("w", i+1), "bin/worker").Run)
	}
	return workers.Wait()
}
