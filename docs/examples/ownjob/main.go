// Ownjob is a master that reads the records of its own job while its workers run. docs/guides/consumers.md explains it.
//
// Each loop over Records ends after the newest record, and the next loop resumes there. The last loop runs after Close,
// so it reads the rest of the job.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/pkg/embedded"
)

func main() { embedded.Main(run) }

func run(ctx context.Context, m *embedded.Master) error {
	c, err := consumer.Start(ctx, consumer.Config{Dir: "logs", Job: m.Job()})
	if err != nil {
		return err
	}
	defer c.Close()
	closed := make(chan error, 1)
	go func() {
		m.Command(ctx, "w2", "seq", "500").Run() // your workers
		closed <- m.Close(ctx)                   // waits until their records are in the files
	}()
	for running := true; running; {
		select {
		case err = <-closed:
			running = false
		case <-time.After(time.Second):
		}
		for rec, err := range c.Records(ctx) {
			if gap, ok := errors.AsType[*consumer.Gap](err); ok {
				log.Println("gap:", gap)
				continue
			} else if err != nil {
				return err
			}
			fmt.Println(rec)
		}
	}
	return errors.Join(err, ctx.Err())
}
