// Collector writes the records of many publishers into ordered files, and reads them.
package main

import (
	"context"
	"os"

	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/internal/ui/commands"
)

func main() {
	os.Exit(cli.Run(context.Background(), commands.NewCollectorRoot(os.Args[1:]...), os.Args[1:]))
}
