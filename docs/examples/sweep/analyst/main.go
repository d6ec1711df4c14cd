// Analyst prints a running total of the trades.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"time"

	"github.com/logbraid/logbraid/pkg/consumer"
)

func main() {
	flag.Parse()
	cfg, err := consumer.ConfigFromEnv(nil) // the server and credentials
	if err != nil {
		log.Fatal(err)
	}
	cfg.Dir = flag.Arg(0) // if empty, it reads over NATS
	cfg.FilterExpr = "logger=trades"
	cfg.Since = time.Unix(0, 0) // replay all that is stored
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
