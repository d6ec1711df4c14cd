// Command fleet is many workers in one process, each with a publisher and a connection of its own: as processes they
// would leave a small machine no time for the master. Each argument is a worker's environment, as a JSON array.
//
// It is built against earlier releases too, and uses only what they have.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"log/slog"
	"os"
	"sync"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/bench/job"
)

func main() {
	load, err := job.FromEnv()
	check(err)
	var fleet []*publisher.Publisher
	for _, arg := range os.Args[1:] {
		var env []string
		check(json.Unmarshal([]byte(arg), &env))
		cfg, err := publisher.ConfigFromEnv(env)
		check(err)
		pub, err := publisher.New(cfg)
		check(err)
		pub.Logger("bench").Info("ready")
		check(pub.Flush(context.Background()))
		fleet = append(fleet, pub)
	}
	check(job.Await())
	var working sync.WaitGroup
	for w, pub := range fleet {
		working.Go(func() {
			logger := pub.Logger("etl.load")
			job.Job{Worker: w, Records: load.Records, Pace: load.Pace}.Each(func(msg string, i int) {
				logger.Info(msg, slog.Int("rows", i), slog.String("table", "orders"), slog.Float64("took", 0.25))
			})
			check(pub.Close(context.Background()))
		})
	}
	working.Wait()
	fmt.Println("done")
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
