package consumer_test

import (
	"context"
	"fmt"
	"log"
	"log/slog"
	"os"

	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/pkg/embedded"
)

// A master totals its own job while it runs. The consumer's loop ends with the job, after its last record. That needs
// embedded.Start: under embedded.Main, Close does not end the job.
func ExampleConfig_untilEnd() {
	ctx := context.Background()
	dir, err := os.MkdirTemp("", "logs")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	m, err := embedded.Start(ctx, embedded.Config{Dir: dir, App: "shop"})
	if err != nil {
		log.Fatal(err)
	}
	worker, err := m.Publisher("w1")
	if err != nil {
		log.Fatal(err)
	}
	c, err := consumer.Start(ctx, consumer.Config{Dir: dir, Job: m.Job(), UntilEnd: true, FilterExpr: "logger=orders"})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()

	closed := make(chan error)
	go func() {
		orders := worker.Logger("orders")
		for i := range 1000 {
			orders.Info("paid", slog.Int("cents", i))
		}
		closed <- m.Close(ctx) // ends the job
	}()

	var orders, total int64
	for rec, err := range c.Records(ctx) {
		if err != nil {
			fmt.Println(err)
			continue
		}
		cents, _ := rec.Int("cents")
		orders++
		total += cents
	}
	fmt.Println(orders, "orders,", total, "cents, error:", <-closed)
	// Output: 1000 orders, 499500 cents, error: <nil>
}
