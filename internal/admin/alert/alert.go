// Package alert notifies users of the errors in a log. Each group alerts once per command, and again after an hour of
// silence. The package reads the log's files, so it cannot block the writer.
//
// Its state file holds the groups and the log position up to which they were counted. A restart resumes from there.
//
//	alert.go      the goroutine that reads the log once a second
//	schedule.go   when the next message is due
//	pending.go    which groups must alert; sends one message for them
//	close.go      the last messages, when the job ends
//	commands.go   the command lines that a group's records came from
//	message.go    the text of a message
//	send.go       delivery to a webhook or a command
//	cancel_*.go   ends a command that has timed out
//	state.go      the state file
//	upgrade.go    migrates groups that were saved under another groups.RulesVersion
//	check.go      validates the settings
package alert

import (
	"cmp"
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/base/awake"
	"github.com/logbraid/logbraid/internal/base/diagnostics"
	"github.com/logbraid/logbraid/internal/base/guard"
	"github.com/logbraid/logbraid/internal/query/follow"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/record"
)

const (
	readBudget   = 50 * time.Millisecond // per second; a flood delays the alerts instead of slowing the writer
	sendTimeout  = 10 * time.Second      // per attempt
	saveInterval = time.Minute           // limits what must be reread after a crash
)

// Config describes where alerts go and what triggers them.
type Config struct {
	Target           string       // a URL or a shell command
	WorkDir          string       // where the command runs; "" means the working directory
	Level            record.Level // minimum level; zero means warn
	AlertOnNewCauses bool         // also alert on a new cause in a group that has already alerted
	Stats            func() collector.Stats
	Diagnostics      *slog.Logger // nil means standard error
}

// An Alerter follows a log from Start to Close. Its goroutine owns the fields until it exits; then Close does.
type Alerter struct {
	Config
	dir  string                                       // the log directory
	send func(ctx context.Context, text string) error // delivers one message to Target
	stop chan struct{}                                // closed to end the goroutine
	done chan struct{}                                // closed when the goroutine has ended

	// Reading the log.
	handlerIndex int          // index of the handler whose file is read; -1 if there is none
	file         string       // that file, relative to dir
	tail         *follow.Tail // reads file; nil until the log exists
	lastReadErr  string       // the last read error, so that repeats are not logged

	// What was read, and which of it has alerted.
	groups       *groups.Set           // a group is Reported once it has alerted
	commands     commandsByGroup       // a group alerts once for each of its commands
	commandCache map[string]jobCommand // results of commandOf, by job and app
	legacyGroups []groups.Group        // formed by older rules; a new group that resembles one does not alert
	savedAt      time.Time             // when the state file was last written

	schedule schedule // when to send the next message
}

// Start follows the log of a running collector.
func Start(cfg Config) *Alerter { return start(cfg, newSender(cfg.Target, cfg.WorkDir)) }

func start(cfg Config, send func(ctx context.Context, text string) error) *Alerter {
	cfg.Level = cmp.Or(cfg.Level, record.Warn)
	if cfg.Diagnostics == nil { // alerts must not fail silently: the user relies on them instead of watching the log
		cfg.Diagnostics = diagnostics.Logfmt(os.Stderr, slog.LevelInfo)
	}
	stats := cfg.Stats()
	a := &Alerter{
		Config:       cfg,
		dir:          stats.Dir,
		send:         send,
		stop:         make(chan struct{}),
		done:         make(chan struct{}),
		groups:       groups.NewSet(cfg.Level),
		commands:     commandsByGroup{},
		commandCache: map[string]jobCommand{},
		schedule:     newSchedule(),
	}
	a.groups.TrackCauses = cfg.AlertOnNewCauses
	a.groups.SeparateErrors = true
	a.groups.BriefExamples = true
	a.groups.Clock = time.Now
	var urls []string
	for _, h := range stats.Handlers {
		urls = append(urls, h.Name)
	}
	var complete bool
	a.handlerIndex, complete = sourceHandlerIndex(urls, cfg.Level)
	if !complete {
		fields := []any{"add", "json://" + filepath.ToSlash(a.dir) + "/errors.jsonl?level=" + cfg.Level.String()}
		if a.handlerIndex >= 0 {
			fields = append(fields, "reading", urls[a.handlerIndex])
		}
		a.Diagnostics.Warn("some alerts can never fire: no JSON file gets all records at the alert level", fields...)
	}
	go a.run()
	return a
}

func (a *Alerter) run() {
	defer close(a.done)
	_ = guard.Run(func() { _ = a.groupNewRecords(readBudget) }) // fixes the starting position, if the log exists yet
	for {
		select {
		case <-a.stop:
			return
		case <-time.After(time.Second):
			_ = guard.Run(a.tick) // the next one resumes after the record
		}
	}
}

// tick reads the new records, and then takes at most one step: it schedules a message, sends one, or saves the state.
func (a *Alerter) tick() {
	a.logReadError(a.groupNewRecords(readBudget))
	now := time.Now()
	switch phase := a.schedule.phaseAt(now); {
	case phase == phaseIdle && len(a.pendingGroups()) > 0:
		a.schedule.advance(groupsPending, now, nil)
	case phase == phaseDue:
		if err := a.sendPending(sendTimeout, ""); err != nil {
			a.logSendError(err, true)
		}
	case a.tail != nil && now.Sub(a.savedAt) > saveInterval:
		a.save("")
	}
}

func (a *Alerter) logReadError(err error) {
	if err != nil && !errors.Is(err, context.DeadlineExceeded) && err.Error() != a.lastReadErr {
		a.lastReadErr = err.Error()
		a.Diagnostics.Warn("cannot read the log for alerts", "error", err)
	}
}

// groupNewRecords groups the committed records, for at most the time limit.
func (a *Alerter) groupNewRecords(limit time.Duration) error {
	if a.handlerIndex < 0 {
		return nil
	}
	h := a.Stats().Handlers[a.handlerIndex]
	committed := layout.Cursor(h.To)
	if a.tail == nil {
		if committed.Generation == 0 {
			return nil
		}
		a.file = h.File
		a.load(layout.Cursor(h.From))
	}
	ctx, cancel := awake.WithTimeout(context.Background(), limit)
	defer cancel()
	for {
		line, err := a.tail.Next(ctx, committed)
		if a.tail.MissedFiles > 0 {
			a.Diagnostics.Warn("log files were deleted before they were read for alerts", "files", a.tail.MissedFiles)
			a.tail.MissedFiles = 0
		}
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
		a.groupRecord(line)
	}
}

// groupRecord counts a record in its group, and notes the command that logged it.
func (a *Alerter) groupRecord(line []byte) {
	g := a.groups.Add(line)
	if g == nil {
		return
	}
	_ = guard.Run(func() { // after a panic the group alerts without its command
		if g.Count == 1 {
			a.inheritReported(g)
		}
		a.commands.add(g, a.commandOf(line).narrowToWorker(g, line), line)
	})
}
