package consumer_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/logbraid/logbraid/pkg/consumer"
)

func ExampleStart() {
	ctx := context.Background()
	cfg, err := consumer.ConfigFromEnv(nil) // LOGBRAID_NATS_URL and so on
	if err != nil {
		log.Fatal(err)
	}
	cfg.FilterExpr = "level>=warn and logger=etl.*"
	c, err := consumer.Start(ctx, cfg)
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()
	for rec, err := range c.Records(ctx) {
		if err != nil {
			fmt.Fprintln(os.Stderr, err) // a gap; the iteration continues
			continue
		}
		ms, _ := rec.Float("ms")
		fmt.Println(rec.Time.Format(time.TimeOnly), rec.Worker, rec.Msg, ms)
	}
}

func ExampleConsumer_Records() {
	var c *consumer.Consumer // from Start
	var received, missed, dropped uint64
	for _, err := range c.Records(context.Background()) {
		var gap *consumer.Gap
		switch {
		case err == nil:
			received++
		case errors.As(err, &gap):
			missed += gap.Missed
			dropped += gap.Dropped
		default:
			log.Fatal(err) // the iteration has ended
		}
	}
	fmt.Printf("%d received, %d missed, %d dropped by their publishers\n", received, missed, dropped)
}

// What was logged in the last hour, from the stream.
func ExampleConfig_since() {
	cfg := consumer.Config{Delivery: "stream", Since: time.Now().Add(-time.Hour), FilterExpr: "request.status=500"}
	cfg.NATS.URL = "nats://127.0.0.1:4222"
	_ = cfg
}

// The server stores the position, so the next process resumes where this one stopped.
func ExampleConfig_durable() {
	cfg := consumer.Config{Delivery: "stream", Durable: "invoices", Since: time.Unix(0, 0)}
	cfg.NATS.URL = "nats://127.0.0.1:4222"
	_ = cfg
}
