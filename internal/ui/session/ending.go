package session

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/base/private"
	"github.com/logbraid/logbraid/internal/base/turns"
	"github.com/logbraid/logbraid/internal/broker/destination"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/internal/wrap/process"
)

// close closes the master after the commands have ended. The job gets the status of the first command that failed, and the
// time of the last exit.
func (s *session) close(ctx context.Context) error {
	master, attrs := private.Of(s.master), []slog.Attr{slog.Int("exit_status", 0)}
	var last time.Time
	for _, m := range s.workers {
		if exited := m.began.Add(m.Duration); exited.After(last) {
			last = exited
		}
		if m.Output.Stalled && s.Command.Transparent {
			master.MarkStalled()
		}
	}
	if s.firstFailed != nil {
		attrs = s.firstFailed.Exit.StatusAttrs()
	}
	master.SetJobEnded(last, attrs...)
	return s.master.Close(ctx)
}

// abortStart ends a session in which a command could not be started.
func (s *session) abortStart(ctx context.Context, supervisor *process.Supervisor, cause error) error {
	master := private.Of(s.master)
	exit, commandsFault := errors.AsType[*cli.ExitError](cli.WrapStartError(s.Command, cause))
	if s.BestEffort && !commandsFault && len(s.workers) == 0 {
		master.MarkStalled()
		_ = s.master.Close(ctx) // it has no records of the command, and HandleOpenError prints the reason
		return s.HandleOpenError(s.Command, s.Workers, cause, s.stderr)
	}
	attrs := []slog.Attr{slog.Int("exit_status", cli.ExitFailure), slog.Any("error", cause)}
	if commandsFault {
		attrs[0].Value = slog.IntValue(exit.Code)
	}
	master.LogStartFailure(workerName(len(s.workers)), s.Command.Env, cause)
	master.SetJobEnded(time.Now(), attrs...)
	supervisor.Kill()
	return cli.WrapStartError(s.Command, errors.Join(cause, supervisor.Run(ctx, s.handleExit, s.master.Close)))
}

// unloggedWorkersFromEnv returns a name for each copy that runs without a log: the one that a master would give it. Under an
// outer master the copies keep the inherited name, since their inherited token is valid for no other.
func unloggedWorkersFromEnv(command process.Command, copies int) (names []string) {
	if outer := destination.OuterFromEnv(); outer != nil {
		return slices.Repeat([]string{outer.Worker}, max(copies, 1))
	}
	if copies <= 0 {
		return []string{wire.Getenv(command.Env, "LOGBRAID_WORKER")}
	}
	for i := range copies {
		names = append(names, workerName(i))
	}
	return names
}

// HandleOpenError returns the wrapper's result when its log cannot be opened. With BestEffort it runs the command anyway.
// With 0 copies, the command runs once under its own name.
func (p ExitPolicy) HandleOpenError(command process.Command, copies int, cause error, stderr io.Writer) error {
	if _, hasCode := errors.AsType[*cli.ExitError](cause); hasCode { // set by a signal, or by the command's own failure to start
		return cause
	}
	if !p.BestEffort {
		return cause
	}
	fmt.Fprintln(turns.Writer(stderr), "logbraid: running the command without a log:", strings.Join(strings.Fields(cause.Error()), " "))
	code, err := process.RunUnlogged(command, unloggedWorkersFromEnv(command, copies))
	switch {
	case err != nil:
		return cli.WrapStartError(command, err)
	case code != 0:
		return &cli.ExitError{Code: code}
	}
	return nil
}
