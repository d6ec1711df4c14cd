// Command shortjobs is a master that runs 100 workers of one line each, one after the other. It uses only what every
// release with Master.Command has, so that it can be built against one.
package main

import (
	"context"
	"errors"
	"log"

	"github.com/logbraid/logbraid/pkg/embedded"
)

func main() {
	ctx := context.Background()
	m, err := embedded.FromEnv(ctx)
	if err != nil {
		log.Fatal(err)
	}
	for i := 0; i < 100 && err == nil; i++ {
		err = m.Command(ctx, "w", "echo", "rec w").Run()
	}
	if err := errors.Join(err, m.Close(ctx)); err != nil {
		log.Fatal(err)
	}
}
