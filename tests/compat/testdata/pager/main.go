// Pager is a program as users wrote it against 0.3.0. Each start prints the next N lines of a log, and leaves its loop.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"

	"github.com/logbraid/logbraid/pkg/consumer"
)

func main() {
	left, err := strconv.Atoi(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	ctx := context.Background()
	c, err := consumer.Start(ctx, consumer.Config{Dir: "logs", Durable: "pager", Where: []string{"logger=stdout"}})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()
	for rec, err := range c.Records(ctx) {
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(rec.Msg)
		left--
		if left == 0 {
			break
		}
	}
}
