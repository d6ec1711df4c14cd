// Command sequence is a master that runs N workers of one record, one after another: "sequence N".
package main

import (
	"context"
	"os"
	"strconv"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
)

func main() {
	if os.Args[1] == "worker" {
		publisher.Main(func(_ context.Context, pub *publisher.Publisher) error {
			pub.Logger("").Info("loaded")
			return nil
		})
	}
	embedded.Main(func(ctx context.Context, m *embedded.Master) error {
		n, err := strconv.Atoi(os.Args[1])
		for ; n > 0 && err == nil; n-- {
			err = m.Command(ctx, "w1", os.Args[0], "worker").Run()
		}
		return err
	})
}
