// Tables is a master that loads each file in its arguments in a worker process, and logs with logrus. The same binary runs
// alone, under "logbraid run", or with LOGBRAID_NATS_URL or LOGBRAID_JOIN.
//
// A row "huge" kills its worker, as the out-of-memory killer would.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
)

func main() {
	if os.Getenv("TABLE") != "" {
		publisher.Main(load)
	}
	embedded.Main(run)
}

func run(ctx context.Context, m *embedded.Master) error {
	publisher.Default().InstallLogrus(logrus.StandardLogger())
	self, err := os.Executable()
	if err != nil {
		return err
	}
	tables := os.Args[1:]
	logrus.WithField("tables", len(tables)).Info("starting")
	errs := make([]error, len(tables))
	var workers sync.WaitGroup
	for i, table := range tables {
		cmd := m.Command(ctx, filepath.Base(table), self)
		cmd.Env = append(cmd.Env, "TABLE="+table)
		workers.Go(func() {
			if err := cmd.Run(); err != nil {
				errs[i] = fmt.Errorf("load %s: %w", table, err)
			}
		})
	}
	workers.Wait()
	return errors.Join(errs...)
}

func load(ctx context.Context, pub *publisher.Publisher) error {
	pub.InstallLogrus(logrus.StandardLogger())
	table, err := os.Open(os.Getenv("TABLE"))
	if err != nil {
		return err
	}
	defer table.Close()
	fmt.Println("reading", table.Name())
	rows := bufio.NewScanner(table)
	for ctx.Err() == nil && rows.Scan() {
		if rows.Text() == "huge" {
			self, _ := os.FindProcess(os.Getpid())
			return self.Kill()
		}
		logrus.WithField("row", rows.Text()).Info("row loaded")
	}
	return errors.Join(rows.Err(), ctx.Err())
}
