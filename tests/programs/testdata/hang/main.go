// Hang finishes one task, and stays in a second until the file "go on" exists.
package main

import (
	"context"
	"os"
	"time"

	"github.com/logbraid/logbraid/pkg/publisher"
)

func main() {
	publisher.Main(func(ctx context.Context, _ *publisher.Publisher) error {
		_ = publisher.Do(ctx, func(context.Context) error { return nil }, "trial", 16)
		return publisher.Do(ctx, func(context.Context) error {
			for tick := time.Tick(10 * time.Millisecond); ; <-tick {
				if _, err := os.Stat("go on"); err == nil {
					return nil
				}
			}
		}, "trial", 17)
	})
}
