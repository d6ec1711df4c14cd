package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"golang.org/x/term"

	"github.com/logbraid/logbraid/internal/admin/settings"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/internal/worker/process"
	"github.com/logbraid/logbraid/pkg/publisher"
)

func newExecCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "exec [flags] -- COMMAND [ARGUMENT...]",
		Short: "Run a command and publish what it prints",
		Long: `Exec runs a command, in any language, and publishes what it prints: each line
with the level that it shows, JSON with its fields, a stack trace as one record.
A line that shows no level is logged at info, and at warn if it comes from
standard error and is not from a log. A command that is a logbraid worker itself
finds the same settings in its environment, and publishes beside that.

All signals are passed on to the command. What could not be delivered when it ends
stays in the buffer directory (by default one for each server and prefix in
$XDG_STATE_HOME/logbraid, which is ~/.local/state/logbraid). It is sent by "collector drain", or by the next start
of any worker there, which waits for that when its command has ended,
until nothing is acknowledged for --close-timeout.

The exit code is the command's (128 + N for signal N, 126 and 127 if it cannot
be run), or 2 when something is wrong with the settings.`,
		Example: `  collector exec --app etl --nats-url nats://10.0.0.7:4222 -- python3 load.py --all`,
		Args:    needsCommand,
	}
	cli.AddSettings(c.Flags(), new(publisher.Config))
	c.Flags().Bool("no-parse", false, "leave lines as they are: no levels, no JSON, no stack traces")
	c.Flags().Bool("tty", false, "give the command a terminal, so that it prints each line at once")
	c.Flags().Lookup("app").DefValue = "the command's name"
	c.Flags().Lookup("buffer-dir").DefValue = "see above"
	c.RunE = func(c *cobra.Command, command []string) error {
		e, err := loadExec(c.Flags(), command)
		if err != nil {
			return err
		}
		return e.run(c.Context(), c.ErrOrStderr())
	}
	return c
}

// needsCommand wants the command behind "--", so that its flags and ours cannot
// be mixed up.
func needsCommand(c *cobra.Command, args []string) error {
	if len(args) == 0 || c.ArgsLenAtDash() != 0 {
		return errors.New("the command to run stands behind --, as in: collector exec --app etl -- python3 load.py")
	}
	return nil
}

// wrapped is a command to be run and published.
type wrapped struct {
	command []string
	path    string
	cfg     publisher.Config
	environ []string // of the command, before its identity is known
	plain   bool     // --no-parse
	tty     bool
}

// loadExec reads the settings of a worker. Flags become variables, since they are
// meant for the command as well.
func loadExec(fs *pflag.FlagSet, command []string) (*wrapped, error) {
	e := &wrapped{command: command, environ: os.Environ()}
	e.plain, _ = fs.GetBool("no-parse")
	e.tty, _ = fs.GetBool("tty")
	given := cli.Given(fs)
	for _, s := range settings.Settings(new(publisher.Config)) {
		if texts := given(s.FlagName()); texts != nil {
			e.environ = append(e.environ, s.Variable+"="+texts[len(texts)-1])
		}
	}
	cfg, err := publisher.ConfigFromEnv(e.environ)
	// What a flag gave is to be named by the flag.
	if err := settings.Load(settings.Source{Flag: given}, new(publisher.Config)).Check(err); err != nil {
		return nil, err
	}
	e.cfg = cfg
	if !e.cfg.NATS.Configured() {
		e.cfg.NATS.URL = natsconn.DefaultURL
		e.setenv("NATS_URL", e.cfg.NATS.URL)
	}
	if e.cfg.App == "" {
		e.cfg.App = strings.TrimSuffix(filepath.Base(command[0]), ".exe")
	}
	e.path, err = cli.FindCommand(command[0])
	return e, err
}

func (e *wrapped) setenv(name, value string) {
	e.environ = append(e.environ, settings.Prefix+name+"="+value)
}

// run is the life of the command:
//
//	signals ──> run ──> child process ──stdout──> Lines ─┐
//	                                  ──stderr──> Lines ─┴─> publisher
func (e *wrapped) run(ctx context.Context, stderr io.Writer) error {
	signals := make(chan os.Signal, 16)
	process.NotifyAll(signals)
	// For good: one more signal behind the end must not turn the child's exit code into a death.
	process.SurvivePipe()

	log := slog.New(slog.NewTextHandler(stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))
	e.cfg.Diagnostics = log
	if e.cfg.BufferDir == "" {
		dir, err := stateDir(e.cfg)
		if err != nil {
			log.Warn("the buffer is in memory: what is not delivered when the command ends will be lost", "error", err)
		}
		e.cfg.BufferDir = dir
	}
	pub, err := publisher.New(e.cfg)
	if err != nil {
		return err
	}
	// The command publishes, if it does, as the same worker.
	e.setenv("APP", pub.Identity().App)
	e.setenv("WORKER", pub.Identity().Worker)
	if e.cfg.BufferDir != "" {
		e.setenv("BUFFER_DIR", e.cfg.BufferDir)
	}
	closing, abandon := context.WithCancel(context.WithoutCancel(ctx))
	defer abandon()
	c, err := e.start(pub)
	if err != nil {
		return errors.Join(err, e.finish(closing, pub))
	}
	var ended atomic.Bool
	go func() {
		for sig := range signals {
			if ended.Load() && process.Stops(sig) {
				abandon()
			} else if err := c.Signal(sig); err != nil {
				log.Error("pass on signal", "signal", process.SignalName(sig), "error", err)
			}
		}
	}()
	st, err := c.Wait()
	ended.Store(true)
	if c.Left() {
		pub.Logger("exec").Warn(process.LeftBehind, slog.String("command", e.command[0]))
	}
	if err != nil {
		return errors.Join(err, e.finish(closing, pub))
	}
	code := process.ExitCode(st)
	if code != 0 {
		pub.Logger("exec").Error("command failed",
			slog.String("command", e.command[0]), slog.Int("pid", st.Pid()), slog.Int("exit_code", code), slog.String("state", st.String()))
	}
	if err := e.finish(closing, pub); err != nil {
		fmt.Fprintf(stderr, "collector: %v\n", err)
	}
	if code != 0 {
		return &cli.Exit{Code: code}
	}
	return nil
}

func (e *wrapped) start(pub *publisher.Publisher) (*process.Child, error) {
	spec := process.Spec{Name: e.command[0], Path: e.path, Args: e.command, Env: slices.Clip(e.environ), TTY: e.tty}
	cli.LogOutput(&spec, pub, e.plain)
	// A terminal is not given away: the command is not in its foreground process group.
	if !term.IsTerminal(int(os.Stdin.Fd())) {
		spec.Stdin = os.Stdin
	}
	return spec.Start()
}

// finish delivers what is left, as long as records are acknowledged, or until one more signal ends ctx.
func (e *wrapped) finish(ctx context.Context, pub *publisher.Publisher) error {
	err := pub.Close(ctx)
	var unacked *publisher.UnackedError
	switch {
	case errors.As(err, &unacked) && unacked.Kept != "":
		return fmt.Errorf("%d records could not be delivered in time; they are kept in %s and sent by the next start", unacked.Records, unacked.Kept)
	case errors.As(err, &unacked):
		return fmt.Errorf("%d records could not be delivered in time and are lost", unacked.Records)
	}
	return err
}

// stateDir is where a user's programs keep what outlives them, by the XDG Base
// Directory Specification. Each server and prefix has its own directory, such as logs-nats-127.0.0.1-4222, so
// that records of a dead worker do not get into another log.
func stateDir(cfg publisher.Config) (string, error) {
	base := os.Getenv("XDG_STATE_HOME")
	if !filepath.IsAbs(base) { // as the specification wants it
		home, err := os.UserHomeDir()
		if err != nil {
			return "", fmt.Errorf("find buffer directory: %w", err)
		}
		base = filepath.Join(home, ".local", "state")
	}
	system := cmp.Or(cfg.Prefix, "logs") + "-" + cmp.Or(cfg.NATS.URLFile, natsconn.Redact(cfg.NATS.URL))
	system = regexp.MustCompile(`[^A-Za-z0-9._]+`).ReplaceAllString(system, "-")
	dir := filepath.Join(base, "logbraid", system[:min(len(system), 200)])
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", fmt.Errorf("create buffer directory: %w", err)
	}
	return dir, nil
}
