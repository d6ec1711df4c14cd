// Master writes the log, and runs four workers.
package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/logbraid/logbraid/pkg/embedded"
)

func main() { embedded.MainWith(configure, run) }

func configure(cfg *embedded.Config) {
	cfg.Dir = cmp.Or(cfg.Dir, "logs") // unless LOGBRAID_DIR is set
	cfg.App = "sweep"
	cfg.Handlers = []string{
		"default://", // app.jsonl, app.log, and warnings on the console
		"file://" + cfg.Dir + "/orders.log?logger=orders&rotate=24KiB&keep=5",
		"file://" + cfg.Dir + "/trades.log?logger=trades&rotate=24KiB&keep=5",
	}
}

func run(ctx context.Context, m *embedded.Master) error {
	stop, err := startSubscriber(m)
	if err != nil {
		return err
	}
	defer stop()

	errs := make([]error, 4)
	var workers sync.WaitGroup
	for i := range errs {
		cmd := m.Command(ctx, fmt.Sprint("w", i+1), "bin/worker")
		workers.Go(func() { errs[i] = cmd.Run() })
	}
	workers.Wait()
	return errors.Join(errs...)
}
