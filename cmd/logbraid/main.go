// Logbraid gives a program of many processes one complete, ordered log, and answers questions about it.
package main

import (
	"context"
	"os"

	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/internal/ui/logbraid"
)

func main() { os.Exit(cli.Run(context.Background(), logbraid.NewRoot(os.Args[1:]...), os.Args[1:])) }
