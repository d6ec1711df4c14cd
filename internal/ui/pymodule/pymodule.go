// Package pymodule implements the hidden commands that the Python module runs. Their protocols are private to this package
// and the module.
package pymodule

import (
	"bufio"
	"io"

	"github.com/spf13/cobra"

	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/ui/cli"
)

// NewCommand returns the command "logbraid python".
func NewCommand() *cobra.Command {
	c := &cobra.Command{Use: "python", Short: "For the Python module", Hidden: true}
	c.AddCommand(withoutHelpHint(newServeCommand()), withoutHelpHint(newReadCommand()))
	return c
}

// withoutHelpHint stops errors about invalid settings from pointing to the help of c. A script's user never ran c.
func withoutHelpHint(c *cobra.Command) *cobra.Command {
	run := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		err := run(c, args)
		if problem.FromError(err) != nil {
			return &cli.ExitError{Code: cli.ExitUsage, Err: err}
		}
		return err
	}
	return c
}

// byteChannel returns a channel of the bytes read from r. It is closed at EOF or on an error.
func byteChannel(r io.Reader) <-chan byte {
	c := make(chan byte)
	go func() {
		defer close(c)
		for in := bufio.NewReader(r); ; {
			b, err := in.ReadByte()
			if err != nil {
				return
			}
			c <- b
		}
	}()
	return c
}
