// Embedded runs worker processes with one log: a NATS server, a collector and the workers in one command.
package main

import (
	"context"
	"os"

	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/internal/ui/master"
)

func main() { os.Exit(cli.Run(context.Background(), master.NewEmbeddedRoot(), os.Args[1:])) }
