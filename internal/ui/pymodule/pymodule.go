// Package pymodule has the hidden commands that the Python module runs. Their protocols are private to the two.
package pymodule

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log/slog"
	"strings"

	"github.com/spf13/cobra"

	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/ui/cli"
)

// Command is "logbraid python".
func Command() *cobra.Command {
	c := &cobra.Command{Use: "python", Short: "For the Python module", Hidden: true}
	c.AddCommand(withoutHelpHint(serveCommand()), withoutHelpHint(readCommand()))
	return c
}

// withoutHelpHint keeps the error for a wrong setting from pointing to the help of c, which a script's user has not run.
func withoutHelpHint(c *cobra.Command) *cobra.Command {
	run := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		err := run(c, args)
		if problem.In(err) != nil {
			return &cli.Exit{Code: cli.Usage, Err: err}
		}
		return err
	}
	return c
}

// bytesOf returns the bytes of r, in a channel that is closed at their end.
func bytesOf(r io.Reader) <-chan byte {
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

// sentences is a slog.Handler that words each record as one line for the program's user.
type sentences struct {
	level slog.Level
	say   func(text string)
}

func (s sentences) Enabled(_ context.Context, level slog.Level) bool { return level >= s.level }
func (s sentences) WithAttrs([]slog.Attr) slog.Handler               { return s }
func (s sentences) WithGroup(string) slog.Handler                    { return s }

func (s sentences) Handle(_ context.Context, r slog.Record) error {
	text := r.Message
	r.Attrs(func(a slog.Attr) bool {
		text += fmt.Sprintf("; %s: %v", a.Key, a.Value)
		return true
	})
	s.say(strings.ReplaceAll(text, "\n", " "))
	return nil
}
