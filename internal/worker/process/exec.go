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

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/worker/sender"
	"github.com/logbraid/logbraid/pkg/publisher"
)

// AppName is the default name of the app that a program logs for.
func AppName(program string) string { return strings.TrimSuffix(filepath.Base(program), ".exe") }

// Exec runs a command without a master, and returns its exit code. This process is its relay, and logs its failure.
func Exec(ctx context.Context, command Command, cfg publisher.Config, stderr io.Writer) (code int, err error) {
	say := func(text string) { fmt.Fprintln(stderr, "collector:", text) }
	cfg.Diagnostics = slog.New(slog.NewTextHandler(stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))
	cfg.App = cmp.Or(cfg.App, AppName(command.Args[0]))
	s := New(command, cfg.Diagnostics, say)
	pub, env, err := execPublisher(cfg)
	if err != nil {
		return 0, err
	}
	if _, err := s.Start(env, pub, true); err != nil {
		return 0, errors.Join(err, pub.Close(ctx))
	}
	undelivered := s.Run(ctx, func(_ int, e End) {
		code, err = ExitCode(e.State), e.Err
		log, name := pub.Logger("exec"), slog.String("command", command.Args[0])
		if e.Left {
			log.Warn(LeftBehind, name)
		}
		if code != 0 {
			log.Error("command failed", name, slog.Int("pid", e.State.Pid()), slog.Int("exit_code", code), slog.String("state", e.State.String()))
		}
	}, pub.Close)
	if undelivered != nil {
		say(explain(undelivered))
	}
	return code, err
}

// execPublisher also returns the variables with which a command that publishes by itself does so as the same worker.
func execPublisher(cfg publisher.Config) (pub *publisher.Publisher, env []string, err error) {
	cfg.NoCrashOutput = true // the relay uses that file
	if !cfg.NATS.Configured() {
		cfg.NATS.URL = natsconn.DefaultURL
		env = append(env, "LOGBRAID_NATS_URL="+cfg.NATS.URL)
	}
	if cfg.BufferDir == "" {
		if cfg.BufferDir, err = sender.StateDir(cfg.NATS, cmp.Or(cfg.Prefix, "logs")); err != nil {
			cfg.Diagnostics.Warn("the buffer is in memory: what is not delivered when the command ends will be lost", "error", err)
		}
	}
	if pub, err = publisher.New(cfg); err != nil {
		return nil, nil, err
	}
	id := pub.Identity()
	return pub, append(env, "LOGBRAID_APP="+id.App, "LOGBRAID_WORKER="+id.Worker, "LOGBRAID_BUFFER_DIR="+cfg.BufferDir), nil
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
