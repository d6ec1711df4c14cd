// Streampager is a durable stream consumer of the kind that its first argument names. It prints the messages up to the one in
// its second argument, and leaves its loop there.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/logbraid/logbraid/pkg/consumer"
)

func main() {
	kind, last := os.Args[1], os.Args[2]
	cfg := consumer.Config{Delivery: "stream", Since: time.Unix(0, 0), FilterExpr: "logger=stdout", ManualCommit: kind == "manual"}
	cfg.NATS.URL = os.Getenv("LOGBRAID_NATS_URL")
	if kind == "group" {
		cfg.Group = kind
	} else {
		cfg.Durable = kind
	}
	ctx := context.Background()
	c, err := consumer.Start(ctx, cfg)
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()
	for rec, err := range c.Records(ctx) {
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(rec.Msg)
		if rec.Msg == last {
			break
		}
		if cfg.ManualCommit {
			if err := c.Commit(ctx); err != nil {
				log.Fatal(err)
			}
		}
	}
}
