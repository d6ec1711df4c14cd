package embedded_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"sync"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
)

// A master that runs itself as three workers, which log with logrus. All records go to ./logs.
func ExampleMain() {
	if len(os.Args) > 1 && os.Args[1] == "worker" {
		publisher.Main(func(_ context.Context, pub *publisher.Publisher) error { // does not return
			pub.InstallLogrus(logrus.StandardLogger())
			logrus.WithField("rows", 120).Info("table loaded")
			return nil
		})
	}

	embedded.Main(func(ctx context.Context, m *embedded.Master) error { // does not return
		self, err := os.Executable()
		if err != nil {
			return err
		}
		publisher.Info("starting workers")

		var workers sync.WaitGroup
		errs := make([]error, 3)
		for i := range errs {
			cmd := m.Command(ctx, fmt.Sprint("w", i), self, "worker")
			workers.Go(func() { errs[i] = cmd.Run() })
		}
		workers.Wait()
		return errors.Join(errs...) // an error is logged, and fails the job
	})
}

// A master with a handler of its own, which gets the errors of all workers.
func ExampleMainWith() {
	configure := func(cfg *embedded.Config) {
		alerts := slog.NewJSONHandler(os.Stdout, &slog.HandlerOptions{Level: slog.LevelError})
		cfg.Extra = []collector.UserHandler{collector.ToSlog("alerts", alerts)}
	}
	embedded.MainWith(configure, func(ctx context.Context, m *embedded.Master) error {
		return m.Command(ctx, "load", "./worker").Run()
	})
}

// A program with its own main function, which keeps printing its records as it did without a master.
func ExampleFromEnvWith() {
	ctx := context.Background()
	m, err := embedded.FromEnvWith(ctx, func(cfg *embedded.Config) {
		cfg.ConsoleErr = io.Discard // logrus already prints the warnings and errors
	})
	if err != nil {
		logrus.Fatal(err)
	}
	defer m.Close(ctx)
	logrus.AddHook(publisher.Default().LogrusHook())

	if err := m.Command(ctx, "backup", "./backup.sh").Run(); err != nil {
		logrus.WithError(err).Error("backup failed")
		if err := m.Close(ctx); err != nil { // os.Exit skips the deferred call
			fmt.Fprintln(os.Stderr, err)
		}
		os.Exit(3)
	}
}

// A master that starts a worker process and logs its own records.
func ExampleStart() {
	ctx := context.Background()
	m, err := embedded.Start(ctx, embedded.Config{Dir: "logs", App: "etl"})
	if err != nil {
		fmt.Fprintln(os.Stderr, err) // names the process that has locked the directory, if any
		return
	}
	defer m.Close(ctx)

	own, err := m.Publisher("master")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return
	}
	log := own.Logger("main")

	cmd := exec.Command("./worker")
	cmd.Env = append(os.Environ(), m.WorkerEnv("load")...)
	if err := cmd.Run(); err != nil {
		log.Error("worker", slog.Any("error", err))
	}
	m.Exited("load", cmd.ProcessState) // logs a record if it was killed

	// Everything is in the files when this returns nil.
	if err := m.Close(ctx); err != nil {
		fmt.Fprintln(os.Stderr, err)
	}
}

// A master configured by the LOGBRAID_ variables, with a worker whose output and exit are logged.
func ExampleMaster_Command() {
	ctx := context.Background()
	m, err := embedded.FromEnv(ctx)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return
	}
	defer m.Close(ctx)

	cmd := m.Command(ctx, "train", "python3", "train.py")
	cmd.Env = append(cmd.Env, "LOGBRAID_FIELDS=trial=17")
	if err := cmd.Run(); err != nil {
		publisher.Error("trial failed", slog.Any("error", err))
	}
}
