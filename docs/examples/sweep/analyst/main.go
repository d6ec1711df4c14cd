// Analyst prints a running total of the trades.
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
	cfg, err := consumer.ConfigFromEnv(nil) // the server and credentials
	if err != nil {
		log.Fatal(err)
	}
	cfg.Dir = os.Getenv("SWEEP_LOG") // if empty, it reads over NATS
	cfg.FilterExpr = "logger=trades"
	if cfg.Delivery == "stream" { // as under Compose, whose server retains records
		cfg.Since = time.Unix(0, 0)
	}
	ctx := context.Background()
	c, err := consumer.Start(ctx, cfg)
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()

	var count, total int64
	for rec, err := range c.Records(ctx) {
		if err != nil {
			log.Println(err) // a gap, or the error that ends the loop
			continue
		}
		gain, _ := rec.Int("gain")
		count++
		total += gain
		fmt.Println(count, "trades, gain", total)
	}
}
