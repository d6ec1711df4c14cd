// Lone is a worker without a parent. It logs its argument in a task, and is killed there if that is "kill".
package main

import (
	"context"
	"log/slog"
	"os"
	"syscall"

	"github.com/logbraid/logbraid/pkg/publisher"
)

func main() {
	publisher.Main(func(ctx context.Context, pub *publisher.Publisher) error {
		return publisher.Do(ctx, func(ctx context.Context) error {
			slog.New(pub.SlogHandler()).InfoContext(ctx, os.Args[1])
			if os.Args[1] == "kill" {
				_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
				select {}
			}
			return nil
		}, "trial", 17)
	})
}
