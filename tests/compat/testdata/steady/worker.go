// Steady is a worker that logs 500 records at 250 records/s.
package main

import (
	"context"
	"time"

	"github.com/logbraid/logbraid/pkg/publisher"
)

func main() {
	publisher.Main(func(_ context.Context, pub *publisher.Publisher) error {
		for range 500 {
			pub.Logger("work").Info("step")
			time.Sleep(4 * time.Millisecond)
		}
		return nil
	})
}
