package embedded_test

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/exec"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
)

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
