// Package cli holds the code that all commands share: flags for settings, help, and exit codes.
//
// It is separate from internal/config/settings so that a worker, which reads settings but has none of our flags, does not
// link a flag library.
package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"runtime"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/config/settings"
)

// logbraid's own exit codes. A wrapper also passes on the exit code of its command.
const (
	ExitFailure = 1
	ExitUsage   = 2 // bad usage or settings; nothing was started
	ExitLoss    = 3 // records are missing, duplicated, out of order or torn
)

// ReadOnlyKey is the annotation key that marks a command that starts nothing.
const ReadOnlyKey = "read only"

// ExitError is an error that sets the program's exit code. If Err is nil, no message is printed.
type ExitError struct {
	Code int
	Err  error
}

// Error implements error.
func (e *ExitError) Error() string {
	if e.Err == nil {
		return fmt.Sprintf("exit code %d", e.Code)
	}
	return e.Err.Error()
}

// Unwrap returns Err.
func (e *ExitError) Unwrap() error { return e.Err }

// Run executes a program and returns its exit code. It prints errors to the command's standard error.
func Run(ctx context.Context, root *cobra.Command, args []string) int {
	configureRoot(root)
	if isCompletionRequest(args) {
		addCompletions(root)
	}
	root.SetArgs(args)
	root.SetErr(withJournaldPriorities(root.ErrOrStderr()))
	// Any error that cobra returns before the command runs is a usage error.
	usage := true
	root.PersistentPreRun = func(*cobra.Command, []string) { usage = false }
	c, err := root.ExecuteContextC(ctx)
	if err == nil {
		warnIfVersionFlagMisused(c)
		return 0
	}
	var exit *ExitError
	hasCode := errors.As(err, &exit)
	if !hasCode || exit.Err != nil {
		fmt.Fprintf(ErrorWriter(root.ErrOrStderr()), "%s: %s\n", root.Name(), settings.MaskPageTokens(err.Error()))
	}
	switch {
	case hasCode:
		return exit.Code
	case problem.FromError(err) != nil && c.Annotations[ReadOnlyKey] != "":
		fmt.Fprintf(root.ErrOrStderr(), "For help: %s --help\n", c.CommandPath())
		return ExitUsage
	case problem.FromError(err) != nil:
		fmt.Fprintf(root.ErrOrStderr(), "Nothing was started. All settings: %s --help\n", c.CommandPath())
		return ExitUsage
	case usage:
		if example, _, _ := strings.Cut(strings.TrimSpace(c.Example), "\n"); len(example) > len(root.Name()) {
			fmt.Fprintf(root.ErrOrStderr(), "For example: %s\n", program.RewriteCommandsFor(root.Name(), example))
		}
		fmt.Fprintf(root.ErrOrStderr(), "For help: %s --help\n", c.CommandPath())
		return ExitUsage
	}
	return ExitFailure
}

// warnIfVersionFlagMisused warns if -v came with other arguments. It was probably meant as "verbose", or as grep's -v.
func warnIfVersionFlagMisused(c *cobra.Command) {
	fs := c.Flags()
	asked, _ := fs.GetBool("version") // false if the command has no such flag
	if !asked || fs.Changed("help") || fs.NFlag()+fs.NArg() < 2 {
		return
	}
	note := "-v is --version, so the other arguments were ignored"
	if fs.Lookup("filter") != nil {
		note += `; to exclude records use --filter "not WORD"`
	}
	c.PrintErrln(c.Root().Name()+":", note)
}

// configureRoot installs our help and error handling, and adds --version to every command.
func configureRoot(root *cobra.Command) {
	root.SilenceErrors, root.SilenceUsage = true, true
	v := program.ReadBuildInfo()
	name := root.Name()
	if name != "logbraid" {
		name = "logbraid " + name
	}
	text := fmt.Sprintf("%s %s (go %s, nats.go %s, %s/%s)\n", name, v.Version, v.Go, v.NATS, runtime.GOOS, runtime.GOARCH)
	root.SetVersionTemplate(text)
	root.SetHelpFunc(func(c *cobra.Command, _ []string) { _, _ = io.WriteString(c.OutOrStdout(), Help(c)) })
	root.SetFlagErrorFunc(flagError)
	for _, c := range append(root.Commands(), root) {
		c.Version = v.Version
		c.InitDefaultVersionFlag()
		c.Flags().Lookup("version").Hidden = c != root
	}
}

// flagError rewords a flag error, and suggests the nearest name for an unknown flag.
func flagError(c *cobra.Command, err error) error {
	if problems := problem.FromError(err); problems != nil {
		return problems
	}
	if invalid, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
		return fmt.Errorf("--%s=%q: not a valid %s", invalid.GetFlag().Name, invalid.GetValue(), invalid.GetFlag().Value.Type())
	}
	// In "embedded python3 x.py --fast" the stray argument is the first mistake, so report that.
	if argsErr := c.ValidateArgs(c.Flags().Args()); argsErr != nil && c.Flags().NArg() > 0 {
		return argsErr
	}
	unknown, ok := errors.AsType[*pflag.NotExistError](err)
	if !ok || unknown.GetSpecifiedShortnames() != "" {
		return err
	}
	known := make(map[string]bool)
	c.Flags().VisitAll(func(f *pflag.Flag) { known[f.Name] = true })
	if near := settings.ClosestMatch(unknown.GetSpecifiedName(), maps.Keys(known)); near != "" {
		return fmt.Errorf("%w; did you mean --%s?", err, near)
	}
	return err
}

// WriteJSON writes v as indented JSON. It escapes control characters, so no string can control a terminal.
func WriteJSON(w io.Writer, v any) error {
	var encoded strings.Builder
	enc := json.NewEncoder(&encoded)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	if err := enc.Encode(v); err != nil {
		return err
	}
	out := make([]byte, 0, encoded.Len())
	for _, r := range encoded.String() {
		if r > '~' && unicode.In(r, unicode.Cc, unicode.Bidi_Control) { // the encoder has escaped the lower control characters
			out = fmt.Appendf(out, `\u%04x`, r)
		} else {
			out = utf8.AppendRune(out, r)
		}
	}
	_, err := w.Write(out)
	return err
}

// CommandBuilders maps the name of each command to its constructor. Commands are built on demand, because building all of them
// takes a seventh of a short command's run time.
type CommandBuilders map[string]func() *cobra.Command

// Build builds the command that the first argument names. If it names none, it builds them all, since help, completion and
// suggestions need them.
func (b CommandBuilders) Build(args []string) (built []*cobra.Command) {
	if len(args) > 0 && b[args[0]] != nil {
		return []*cobra.Command{b[args[0]]()}
	}
	for _, build := range b {
		built = append(built, build()) // cobra sorts them
	}
	return built
}

// NoArgs is [cobra.NoArgs] with an error that shows the usage.
func NoArgs(c *cobra.Command, args []string) error {
	if len(args) > 0 {
		return fmt.Errorf("unexpected argument %q; usage: %s", args[0], c.UseLine())
	}
	return nil
}

// ExactArgs is [cobra.ExactArgs] with an error that shows the usage.
func ExactArgs(n int) cobra.PositionalArgs {
	return func(c *cobra.Command, args []string) error {
		if len(args) != n {
			return fmt.Errorf("wrong number of arguments; usage: %s", c.UseLine())
		}
		return nil
	}
}
