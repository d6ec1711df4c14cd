package main

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/logbraid/logbraid/pkg/publisher"
)

// lone logs the job's records as errors, right after its start. It prints the Unix time at which its program began, and how
// long the calls took, in nanoseconds.
func (w worker) lone() error {
	pub, err := publisher.FromEnv()
	if err != nil {
		return err
	}
	log := slog.New(pub.SlogHandler())
	began := time.Now()
	for i := range w.Records {
		log.Error("cannot load the row", "row", i, "table", "orders")
	}
	fmt.Println(began.UnixNano(), time.Since(began).Nanoseconds())
	return pub.Close(context.Background())
}
