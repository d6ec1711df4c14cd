package collector_test

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"

	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/natsserver"
)

// A collector for a NATS server of your own, until Ctrl-C.
func Example() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	c, err := collector.Start(ctx, collector.Config{
		Dir:      "logs",
		NATS:     natsserver.Config{URL: "nats://127.0.0.1:4222"},
		Handlers: []string{"json://logs/app.jsonl?rotate=100MiB", "console://stderr?level=warn"},
	})
	if err != nil {
		log.Fatal(err)
	}
	<-ctx.Done()
	if err := c.Close(context.Background()); err != nil {
		log.Print(err)
	}
	fmt.Println(c.Stats().Verdict)
}

func ExampleVerdict() {
	v := collector.Verdict{State: "incomplete", Missing: 12, Findings: []collector.Finding{{Cause: "lost", Count: 12}}}
	fmt.Println(v.Complete(), v.Count("lost"), v.ExitCode())
	fmt.Println(v)
	// Output:
	// false 12 3
	// incomplete: 12 records lost
}
