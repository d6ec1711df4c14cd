package process

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"strings"

	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/worker/sender"
	"github.com/logbraid/logbraid/pkg/publisher"
)

// AppName is the default name of the app that a program logs for.
func AppName(program string) string { return strings.TrimSuffix(filepath.Base(program), ".exe") }

// Exec runs a command without a master, and logs its failure. The error is why it did not start.
//
// This process is the command's relay, unless it is a guest: then a daemon's output has to outlive it.
func Exec(ctx context.Context, command Command, cfg publisher.Config, stderr io.Writer) (end End, err error) {
	say := func(text string) { fmt.Fprintln(stderr, program.Name()+":", text) }
	cfg.Diagnostics = slog.New(slog.NewTextHandler(stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))
	cfg.App = cmp.Or(cfg.App, AppName(command.Args[0]))
	s := New(command, cfg.Diagnostics, say)
	cfg, env := execSettings(cfg)
	var pub *publisher.Publisher
	if !command.Guest {
		if pub, err = publisher.New(cfg); err != nil {
			return end, err
		}
		env = append(env, "LOGBRAID_WORKER="+pub.Identity().Worker)
	}
	deliver := func(ctx context.Context) error {
		if pub == nil {
			return nil
		}
		if end.Output.Buffered > 0 && command.Guest { // the relay has waited in vain
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, quitTimeout)
			defer cancel()
		}
		return pub.Close(ctx)
	}
	if _, err := s.Start(env, pub, true); err != nil {
		return end, errors.Join(err, deliver(ctx))
	}
	undelivered := s.Run(ctx, func(_ int, e End) {
		end = e
		if pub == nil && !e.State.Success() {
			var err error
			pub, err = publisher.New(cfg)
			end.Err = errors.Join(end.Err, err)
		}
		if pub != nil {
			logEnd(pub.Logger("exec"), command.Args[0], e)
		}
	}, deliver)
	if undelivered != nil {
		say(explain(undelivered))
	}
	return end, nil
}

func logEnd(log *publisher.Logger, command string, e End) {
	name, code := slog.String("command", command), ExitCode(e.State)
	if e.Left {
		log.Warn(LeftBehind, name)
	}
	how := []slog.Attr{name, slog.Int("pid", e.State.Pid()), slog.Int("exit_code", code), slog.String("state", e.State.String())}
	switch {
	case e.Asked:
		log.Warn("command ended by signal", how...)
	case code != 0:
		log.Error("command failed", how...)
	}
}

// execSettings completes cfg, and returns the variables with which a command that publishes by itself has the same.
func execSettings(cfg publisher.Config) (_ publisher.Config, env []string) {
	cfg.NoCrashOutput = true // the relay uses that file
	if !cfg.NATS.Configured() {
		cfg.NATS.URL = natsconn.DefaultURL
		env = append(env, "LOGBRAID_NATS_URL="+cfg.NATS.URL)
	}
	if cfg.BufferDir == "" {
		var err error
		if cfg.BufferDir, err = sender.StateDir(cfg.NATS, cmp.Or(cfg.Prefix, "logs")); err != nil {
			cfg.Diagnostics.Warn("the buffer is in memory: what is not delivered when the command ends will be lost", "error", err)
		}
	}
	return cfg, append(env, "LOGBRAID_APP="+cfg.App, "LOGBRAID_BUFFER_DIR="+cfg.BufferDir)
}

func explain(err error) string {
	unacked, ok := errors.AsType[*publisher.UnackedError](err)
	switch {
	case !ok || unacked.Records == 0:
		return err.Error()
	case unacked.Kept == "":
		return fmt.Sprintf("%d records could not be delivered in time and are lost", unacked.Records)
	}
	return fmt.Sprintf("%d records could not be delivered in time; they are kept in %s and sent by the next start", unacked.Records, unacked.Kept)
}
