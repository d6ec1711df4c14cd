// Command entries is a master with four workers that each log N records: "entries Main N" or "entries FromEnv N".
package main

import (
	"context"
	"errors"
	"log"
	"log/slog"
	"os"
	"strconv"
	"sync"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
)

func main() {
	switch os.Args[1] {
	case "worker":
		publisher.Main(work)
	case "Main":
		embedded.Main(run)
	}
	ctx := context.Background()
	m, err := embedded.FromEnv(ctx)
	if err == nil {
		err = errors.Join(run(ctx, m), m.Close(ctx))
	}
	if err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, m *embedded.Master) error {
	var errs [4]error
	var workers sync.WaitGroup
	for i := range errs {
		workers.Go(func() { errs[i] = m.Command(ctx, "w"+strconv.Itoa(i), os.Args[0], "worker", os.Args[2]).Run() })
	}
	workers.Wait()
	return errors.Join(errs[:]...)
}

func work(_ context.Context, pub *publisher.Publisher) error {
	n, err := strconv.Atoi(os.Args[2])
	logger := pub.Logger("")
	for i := range n {
		logger.Info("rec w", slog.Int("i", i))
	}
	return err
}
