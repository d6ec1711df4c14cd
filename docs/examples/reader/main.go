// Reader is a consumer that prints the warnings and errors in ./logs.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"

	"github.com/logbraid/logbraid/pkg/consumer"
)

func main() {
	if err := run(context.Background()); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context) error {
	c, err := consumer.Start(ctx, consumer.Config{Dir: "logs", FilterExpr: "level>=warn"})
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
		fmt.Println(rec.Worker, rec.Msg)
	}
	return nil
}
