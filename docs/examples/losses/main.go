// Losses prints the losing trades of the demo from its log directory: after the job, beside it with -follow, and only the
// new ones with -durable NAME. docs/guides/consumers.md explains it.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"

	"github.com/logbraid/logbraid/pkg/consumer"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	cfg := consumer.Config{Dir: "logs", FilterExpr: "gain<0"}
	flag.BoolVar(&cfg.Follow, "follow", false, "wait for more records")
	flag.StringVar(&cfg.Durable, "durable", "", "resume where the last reader of this `name` stopped")
	flag.Parse()
	if err := printLosses(ctx, cfg); err != nil {
		log.Fatal(err)
	}
}

func printLosses(ctx context.Context, cfg consumer.Config) error {
	c, err := consumer.Start(ctx, cfg)
	if err != nil {
		return err
	}
	defer c.Close()
	for rec, err := range c.Records(ctx) {
		if gap, ok := errors.AsType[*consumer.Gap](err); ok {
			log.Println("gap:", gap)
			continue
		} else if err != nil {
			return err
		}
		trial, _ := rec.Int("trial")
		gain, _ := rec.Float("gain")
		fmt.Println(rec.Worker, trial, gain)
	}
	return nil
}
