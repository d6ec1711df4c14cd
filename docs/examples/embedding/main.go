// Embedding has the listings of docs/guides/go-master.md as one program.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"os"
	"os/exec"

	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/record"
)

func main() {
	if err := run(context.Background()); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context) error {
	m, err := embedded.Start(ctx, embedded.Config{Dir: "logs", App: "etl", Extra: handlers()})
	if err != nil {
		return err
	}
	defer m.Close(ctx)
	pub, err := m.Publisher("master")
	if err != nil {
		return err
	}
	slog.SetDefault(slog.New(pub.SlogHandler()))

	trial(ctx, m)
	return errors.Join(launch(m), m.Close(ctx))
}

func trial(ctx context.Context, m *embedded.Master) {
	cmd := m.Command(ctx, "w1", "sh", "-c", "echo loading; exit 7")
	cmd.Env = append(cmd.Env, "LOGBRAID_FIELDS=trial=17")
	if err := cmd.Run(); err != nil {
		slog.Info("trial skipped", "error", err)
	}
}

func launch(m *embedded.Master) error {
	cmd := exec.Command("./worker")
	cmd.Env = append(os.Environ(), m.WorkerEnv("w2")...)
	err := cmd.Run()
	m.Exited("w2", cmd.ProcessState)
	return err
}

func handlers() []collector.UserHandler {
	return []collector.UserHandler{{
		Name:   "failures",
		Filter: record.Filter{Level: record.Error},
		Handle: func(lines collector.Lines) error {
			for line := range lines.All() {
				r, err := record.Parse(line)
				if err != nil {
					return err
				}
				fmt.Printf("%s needs attention: %s\n", r.Worker, r.Msg)
			}
			return nil
		},
	}}
}
