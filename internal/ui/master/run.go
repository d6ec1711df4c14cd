package master

import (
	"errors"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/broker/destination"
	"github.com/logbraid/logbraid/internal/config/settings"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/internal/ui/session"
	"github.com/logbraid/logbraid/pkg/publisher"
)

// NewRunCommand returns the command "logbraid run".
func NewRunCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "run [flags] -- COMMAND [ARGUMENT...]",
		Short: "Run a command as usual, and log what it prints",
		Long: `Run starts a command, in any language. Its output, input, signals and exit
status are passed through. What it prints is also logged: each line at its
detected level, JSON with its fields, a stack trace as one record.

Its standard output and error are pipes, so it uses no colours, columns or
pager there. For a program that needs a terminal, pass --tty.

The log is in ./logs or --dir. Jobs that overlap share the directory. With
LOGBRAID_JOIN or LOGBRAID_NATS_URL, and without --dir, the records are sent there
instead, with the connection flags and close timeout of "logbraid exec".

At the end one line on standard error counts the records. It prints more only if
something went wrong.

The exit status is the command's; 126 or 127 if it cannot be run, 2 for usage or
settings, 1 if the log cannot be opened or the output cannot be written. With
--best-effort the command runs even then.`,
		Example: `  logbraid run -- python3 report.py >out.csv
  logbraid run --quiet --dir /var/log/backup -- ./backup.sh
  logbraid run --no-log-stdout -- pg_dump shop | gzip >shop.sql.gz
  logbraid run -n 4 -- ./worker`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return errors.New("there is no command to run")
			}
			return nil
		},
		RunE: runTransparent,

		Annotations:           map[string]string{cli.CommonFlagsKey: "dir quiet workers strict tty no-log-stdout"},
		DisableFlagsInUseLine: true,
	}
	fs := c.Flags()
	fs.SetInterspersed(false)
	cli.AddFlagsFor(fs, append(localSettings(), remoteSettings()...))
	for _, name := range flagsUniqueTo(remoteSettings(), localSettings()) {
		fs.Lookup(name).Hidden = true
	}
	for name, text := range map[string]string{ // see newOptions
		"app": "the command's name", "workers": "1", "level": "info, or the command's own", "diagnostics": "warn", "close-timeout": "10s",
		"buffer-dir": "in the log directory",
	} {
		fs.Lookup(name).DefValue = text
	}
	cli.AddWrapperFlags(fs)
	fs.Lookup("tee").Hidden, fs.Lookup("share").Hidden = true, true // always on
	fs.BoolP("quiet", "q", false, "print nothing at the end unless something went wrong with the log")
	fs.Bool("strict", false, "exit with 3 if the command succeeds but records are or may be missing")
	fs.Bool("best-effort", false, "run the command even if no log can be opened, and default to --close-timeout 2s")
	fs.Bool("json", false, "write the full report as JSON to standard error, instead of one line")
	return c
}

func runTransparent(c *cobra.Command, args []string) error {
	fs := c.Flags()
	var policy session.ExitPolicy
	policy.Quiet, _ = fs.GetBool("quiet")
	policy.Strict, _ = fs.GetBool("strict")
	policy.BestEffort, _ = fs.GetBool("best-effort")
	if policy.BestEffort && policy.Strict {
		return rejectFlags(fs, []string{"strict"}, "cannot be combined with --best-effort, which ignores logging failures")
	}
	if policy.BestEffort && !fs.Changed("close-timeout") && strings.TrimSpace(os.Getenv("LOGBRAID_CLOSE_TIMEOUT")) == "" {
		_ = fs.Set("close-timeout", "2s") // a valid value
	}
	ownLog := fs.Changed("dir") || fs.Changed("listen")
	where := destination.FromEnv(destination.Request{Entry: destination.Run, OwnLog: ownLog, ServerFlag: hasServerFlag(fs)})
	if where.Target == destination.Server {
		return runWithRemoteLog(c, args, policy)
	}
	flagErr := rejectFlags(fs, flagsUniqueTo(remoteSettings(), localSettings()),
		"applies only when sending to a remote log, but this command writes a log directory")
	o, err := loadOptions(fs, args)
	o.command.Transparent, o.command.Tee, o.Config.Share = true, true, true
	if err := problem.Join(flagErr, err).Err(); err != nil { // this includes an unwritable directory
		return policy.HandleOpenError(o.command, o.Workers, err, c.ErrOrStderr())
	}
	if !policy.Quiet {
		o.noteUnusedServer(c)
	}
	cfg := session.Config{
		Master:      o.Config,
		Command:     o.command,
		Workers:     o.Workers,
		Diagnostics: o.Diagnostics,
		JSON:        o.json,
		ExitPolicy:  policy,
	}
	return session.Run(c.Context(), cfg, c.OutOrStdout(), c.ErrOrStderr())
}

func hasServerFlag(fs *pflag.FlagSet) bool {
	return slices.ContainsFunc(remoteSettings(), func(s settings.Setting) bool {
		return slices.Contains(destination.ServerVariables(), s.Variable) && fs.Changed(s.FlagName())
	})
}

func runWithRemoteLog(c *cobra.Command, args []string, policy session.ExitPolicy) error {
	fs := c.Flags()
	local := slices.DeleteFunc(flagsUniqueTo(localSettings(), remoteSettings()), func(name string) bool {
		return name == "share" || name == "diagnostics"
	})
	flagErr := rejectFlags(fs, append(local, "json"),
		"applies only to a log directory, but LOGBRAID_JOIN or LOGBRAID_NATS_URL sends the records elsewhere; add --dir to write one")
	command, cfg, err := cli.WrappedCommandForRemoteLog(fs, args, flagErr)
	command.Transparent, command.Tee, command.Nested = true, true, !hasServerFlag(fs)
	if err != nil {
		var flags options // LOGBRAID_WORKERS does not apply to a remote log
		settings.Load(settings.Source{Environ: []string{}, FlagValues: cli.FlagLookup(fs)}, &flags)
		return policy.HandleOpenError(command, flags.Workers, err, c.ErrOrStderr())
	}
	if notice := cli.UnusedURLNotice(fs, cfg); notice != "" && !policy.Quiet {
		c.PrintErrln(c.Root().Name()+":", notice)
	}
	return session.RunWithRemoteLog(c.Context(), command, cfg, policy, c.ErrOrStderr())
}

// remoteSettings lists the settings that apply to a command whose records are sent to a remote log.
func remoteSettings() []settings.Setting { return settings.Settings(new(publisher.Config)) }

// flagsUniqueTo lists the flags of those rows that are not among the others.
func flagsUniqueTo(rows, others []settings.Setting) (names []string) {
	for _, s := range rows {
		if s.FlagName() != "" && !slices.Contains(others, s) {
			names = append(names, s.FlagName())
		}
	}
	return names
}

func rejectFlags(fs *pflag.FlagSet, names []string, reason string) error {
	var l problem.List
	for _, name := range names {
		if fs.Changed(name) {
			l.Add("--"+name, "", reason, "")
		}
	}
	return l.Err()
}
