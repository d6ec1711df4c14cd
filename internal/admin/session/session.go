// Package session is "embedded -- COMMAND": a master, copies of a command, and a report on their records.
//
//	signals ─> process.Supervisor ── starts ──> command ─ output ─> relay
//	                                               └─ own records ─┬──┘
//	embedded.Master: server <──────────────────────────────────────┘ ─> collector ─> files, console
//	account.go: accepted = written + dropped?
package session

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/query/overview"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/internal/worker/process"
	"github.com/logbraid/logbraid/pkg/embedded"
)

// Config says what to run.
type Config struct {
	Master      embedded.Config
	Command     process.Command
	Workers     int // copies of the command
	Diagnostics slog.Level
	JSON        bool // the report's form
}

type session struct {
	Config
	master  *embedded.Master
	stderr  *cli.Live
	members []*member
	began   time.Time
	earlier map[string]bool // runs that had a buffer file before the start
	failed  int             // the first exit code that is not 0
}

// A member is a worker of the session.
type member struct {
	name   string
	exited func(outputRun string) // has the master log its death
	process.End
}

// Run ends when the commands have, and writes the report to stdout. An exit code other than 0 is a [*cli.Exit].
func Run(ctx context.Context, cfg Config, stdout, stderr io.Writer) (err error) {
	s := &session{Config: cfg, stderr: cli.NewLive(stderr), began: time.Now(), earlier: bufferedRuns(cfg.Master.Dir)}
	log := slog.New(slog.NewTextHandler(s.stderr, &slog.HandlerOptions{Level: cfg.Diagnostics}))
	supervisor := process.New(cfg.Command, log, s.say)
	s.Master.ConsoleOut, s.Master.ConsoleErr, s.Master.Diagnostics = stdout, s.stderr, log
	if s.master, err = embedded.Start(ctx, s.Master); err != nil {
		return err
	}
	s.greet()
	if err := s.start(supervisor); err != nil {
		supervisor.Kill()
		return errors.Join(err, supervisor.Run(ctx, s.ended, s.master.Close))
	}
	hide := s.showProgress()
	err = supervisor.Run(ctx, s.ended, s.master.Close)
	hide()

	r := s.report(err)
	r.Interrupted, r.Exit = supervisor.Signal != nil, cmp.Or(s.failed, r.code())
	if r.Interrupted && supervisor.Quit {
		r.Exit = process.SignalCode(supervisor.Signal)
	}
	if cfg.JSON {
		err = cli.WriteJSON(stdout, r)
	} else {
		err = r.write(stdout)
	}
	switch {
	case err != nil:
		return fmt.Errorf("write report: %w", err)
	case r.Exit != 0:
		return &cli.Exit{Code: r.Exit}
	}
	return nil
}

func (s *session) say(text string) { fmt.Fprintln(s.stderr, "embedded:", text) }

func (s *session) greet() {
	s.say(fmt.Sprintf("%d x %s; the log is in %s", s.Workers, s.Command.Args[0], s.Master.Dir))
	if url := s.master.PageURL(); url != "" {
		s.say("watch it in a browser: " + url)
	}
	if hint := s.master.JoinHint(); hint != "" {
		s.say(hint)
	}
}

// start starts the workers. What one prints is logged under the name under which it publishes, if it does.
func (s *session) start(supervisor *process.Supervisor) error {
	for i := range s.Workers {
		name := fmt.Sprintf("w%d", i+1)
		child, err := supervisor.Start(s.master.WorkerEnv(name), nil, s.Workers == 1)
		if err != nil {
			return err
		}
		s.members = append(s.members, &member{name: name, exited: s.master.Supervise(name, child.Cmd)})
	}
	return nil
}

func (s *session) ended(i int, e process.End) {
	m := s.members[i]
	m.End, s.failed = e, cmp.Or(s.failed, process.ExitCode(e.State))
	if e.Left {
		if pub, err := s.master.Publisher(m.name); err == nil {
			pub.Logger("embedded").Warn(process.LeftBehind)
		} else {
			s.say(m.name + ": " + process.LeftBehind)
		}
	}
	m.exited(e.Output.Run)
}

// showProgress keeps a terminal up to date.
func (s *session) showProgress() (hide func()) {
	if !s.stderr.Terminal() {
		return func() {}
	}
	watch := overview.Start(s.Master.Dir, s.began, status.Of(s.master.Collector()))
	stop := s.stderr.Watch(func() string {
		stats := s.master.Stats()
		return fmt.Sprintf("embedded: %.0f s, %s in the log, %s in flight\n  %s", time.Since(s.began).Seconds(),
			records(stats.Collector.Written-stats.Collector.Before.Written), cli.Count(stats.Buffered), strings.Join(watch.View().Progress(), "\n  "))
	})
	return func() {
		stop()
		watch.Close()
	}
}
