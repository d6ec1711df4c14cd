package session

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/internal/wrap/host"
	"github.com/logbraid/logbraid/internal/wrap/process"
)

// close closes the master after the commands have ended. The job gets the status of the first command that failed, and the
// time of the last exit.
func (s *session) close(ctx context.Context) error {
	master, how := host.Of(s.master), []slog.Attr{slog.Int("exit_status", 0)}
	var last time.Time
	for _, m := range s.members {
		if exited := m.began.Add(m.Took); exited.After(last) {
			last = exited
		}
		if m.Output.Stalled && s.Command.Guest {
			master.Stalled()
		}
	}
	if s.failed != nil {
		how = s.failed.How.StatusAttrs()
	}
	master.Ends(last, how...)
	return s.master.Close(ctx)
}

// abandon ends a session in which a command could not be started.
func (s *session) abandon(ctx context.Context, supervisor *process.Supervisor, cause error) error {
	master := host.Of(s.master)
	exit, commandsFault := errors.AsType[*cli.ExitError](cli.StartFailure(s.Command, cause))
	if s.BestEffort && !commandsFault && len(s.members) == 0 {
		master.Stalled()
		_ = s.master.Close(ctx) // it has no records of the command, and WithoutLog prints the reason
		return s.WithoutLog(s.Command, s.Workers, cause, s.stderr)
	}
	how := []slog.Attr{slog.Int("exit_status", cli.ExitFailure), slog.Any("error", cause)}
	if commandsFault {
		how[0].Value = slog.IntValue(exit.Code)
	}
	master.NotStarted(workerName(len(s.members)), s.Command.Env, cause)
	master.Ends(time.Now(), how...)
	supervisor.Kill()
	return cli.StartFailure(s.Command, errors.Join(cause, supervisor.Run(ctx, s.ended, s.master.Close)))
}

// WithoutLog returns the wrapper's result when its log cannot be opened. With BestEffort it runs the command anyway.
func (p ExitPolicy) WithoutLog(command process.Command, copies int, cause error, stderr io.Writer) error {
	if _, decided := errors.AsType[*cli.ExitError](cause); decided { // set by a signal, or by the command's own failure to start
		return cause
	}
	if !p.BestEffort {
		return cause
	}
	fmt.Fprintln(stderr, "logbraid: running the command without a log:", strings.Join(strings.Fields(cause.Error()), " "))
	code, err := process.RunAlone(command, max(copies, 1))
	switch {
	case err != nil:
		return cli.StartFailure(command, err)
	case code != 0:
		return &cli.ExitError{Code: code}
	}
	return nil
}
