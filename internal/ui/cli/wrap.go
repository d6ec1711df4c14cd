package cli

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/spf13/pflag"

	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/config/settings"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/wrap/process"
	"github.com/logbraid/logbraid/pkg/publisher"
)

// WrapperFlags are the flags that control how a command is wrapped.
var WrapperFlags = []struct{ Name, Usage string }{
	{"tee", "also pass the command's output on to standard output and error"},
	{"no-log-stdout", "pass standard output through without logging it, such as a stream of data"},
	{"no-parse", "log the command's lines as they are, without parsing levels, JSON or stack traces"},
	{"tty", "give the command a terminal, so that it prints each line at once"},
	{"per-process", "capture each process's output separately and add its pid, in any language (Linux; /dev/stdout cannot be opened)"},
	{"no-python-hook", "do not give each Python process line-buffered pipes of its own"},
	{"signal-group", "send every signal to the command's process group, not to the command alone"},
}

// AddWrapperFlags defines WrapperFlags.
func AddWrapperFlags(fs *pflag.FlagSet) {
	for _, f := range WrapperFlags {
		fs.Bool(f.Name, false, f.Usage)
	}
}

// WrappedCommand builds a command from args and WrapperFlags. Flags for the inherited settings become environment variables,
// since they also apply to the command.
func WrappedCommand(fs *pflag.FlagSet, args []string, inherited []settings.Setting) (process.Command, error) {
	on := func(name string) bool { is, _ := fs.GetBool(name); return is }
	c := process.Command{Args: args, Env: os.Environ(), SignalGroup: on("signal-group")}
	c.Plain, c.TTY, c.PerProcess, c.NoPythonHook = on("no-parse"), on("tty"), on("per-process"), on("no-python-hook")
	c.Tee, c.NoLogStdout = on("tee"), on("no-log-stdout")
	for _, s := range inherited {
		if texts := FlagLookup(fs)(s.FlagName()); texts != nil {
			c.Env = append(c.Env, s.Variable+"="+texts[len(texts)-1])
		}
	}
	var l problem.List
	if err := c.Validate(); err != nil {
		l.Add("--per-process", "", err.Error(), "")
	}
	if c.NoLogStdout && c.TTY {
		l.Add("--no-log-stdout", "", "cannot be combined with --tty: a terminal carries both streams", "")
	}
	return c, l.Err()
}

// WrappedCommandForRemoteLog is [WrappedCommand] for a command whose records go to a remote log. The returned error also lists the
// problems in otherErr.
func WrappedCommandForRemoteLog(fs *pflag.FlagSet, args []string, otherErr error) (process.Command, publisher.Config, error) {
	command, flagErr := WrappedCommand(fs, args, settings.Settings(new(publisher.Config)))
	cfg, err := publisher.ConfigFromEnv(command.Env)
	// Attribute each invalid value that came from a flag to the flag, not to its variable.
	err = settings.Load(settings.Source{FlagValues: FlagLookup(fs)}, new(publisher.Config)).JoinProblems(err, flagErr, otherErr)
	command.Env = append(command.Env, absoluteFileVars(command.Env)...)
	return command, cfg, err
}

// absoluteFileVars returns those LOGBRAID_ variables of a worker that name a file by a relative path, with an absolute one. The
// command may change its working directory before it starts a worker.
func absoluteFileVars(env []string) (vars []string) {
	for _, s := range settings.Settings(new(publisher.Config)) {
		given := strings.TrimSpace(wire.Getenv(env, s.Variable))
		if s.Kind != "file" || given == "" {
			continue
		}
		path, err := settings.ExpandPath(given)
		if err != nil || filepath.IsAbs(path) {
			continue
		}
		if absolute, err := filepath.Abs(path); err == nil {
			vars = append(vars, s.Variable+"="+absolute)
		}
	}
	return vars
}

// UnusedURLNotice returns a notice if --nats-url loses to another setting, such as those of an outer wrapper, and otherwise "".
// cfg is from [WrappedCommandForRemoteLog].
func UnusedURLNotice(fs *pflag.FlagSet, cfg publisher.Config) string {
	given := FlagLookup(fs)("nats-url")
	if given == nil {
		return ""
	}
	url := strings.TrimSpace(given[len(given)-1])
	used := natsconn.RedactedAddress(cfg.NATS)
	if url == "" || used == natsconn.Redact(url) {
		return ""
	}
	winner := "LOGBRAID_NATS_URL_FILE (set by an outer wrapper, for example)"
	if natsconn.UsesJoinToken(cfg.NATS) {
		winner = "a join token"
	} else if fs.Changed("nats-url-file") {
		winner = "--nats-url-file"
	}
	return "--nats-url is not used: " + winner + " sends the records to " + used
}

// WrapStartError adds the exit code that a shell would return to the error of a command that could not be started. If the
// kernel refuses the file, such as a script whose interpreter is missing, it does so only under "logbraid run".
func WrapStartError(command process.Command, err error) error {
	if lookup, ok := errors.AsType[*exec.Error](err); ok {
		code := 127 // not found
		if errors.Is(lookup, fs.ErrPermission) {
			code = 126 // not executable
		}
		return &ExitError{Code: code, Err: err}
	}
	if e, ok := errors.AsType[*fs.PathError](err); ok && e.Op == "fork/exec" && command.Transparent {
		return &ExitError{Code: 126, Err: err}
	}
	return err
}
