// Package alert notifies users of the errors in a log. Each group alerts once per command, and again after an hour of
// silence. The package reads the log's files, so it cannot block the writer.
//
// Its state file holds the groups and the log position up to which they were counted. A restart resumes from there.
package alert

import (
	"cmp"
	"context"
	"errors"
	"io"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/internal/base/guard"
	typed "github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/handler/export"
	"github.com/logbraid/logbraid/internal/query/follow"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/record"
)

const (
	groupWait     = 10 * time.Second // how long a new group is counted before it alerts
	minInterval   = time.Minute      // between two messages
	maxRetryDelay = 5 * time.Minute  // maximum delay between two attempts
	sendTimeout   = 10 * time.Second // per attempt

	readBudget       = 50 * time.Millisecond   // per second; a flood delays the alerts instead of slowing the writer
	closeTimeout     = export.CloseIdleTimeout // how long Close reads, and then how long it waits for each message
	maxCloseAttempts = 5                       // send attempts in Close; more messages at once would flood a channel

	closeRetryDelay   = time.Second     // before Close retries a failed send
	closeRetryTimeout = 2 * time.Second // for that attempt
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
	dir  string
	send func(ctx context.Context, text string) error
	stop chan struct{}
	done chan struct{}

	tail           *follow.Tail // nil until the log exists
	file           string       // the file that tail reads, relative to dir
	handlerIndex   int          // index of the handler that writes file; -1 if there is none
	groups         *groups.Set
	commands       commandsByGroup
	commandCache   map[string]jobCommand // by job and app; a cache
	legacyGroups   []groups.Group        // see regroup
	savedAt        time.Time
	sendAt         time.Time // when to send the next message; zero if nothing is pending
	notBefore      time.Time // nothing is sent before this time
	backoff        backoff.Backoff
	throttledUntil time.Time // the end of the webhook's Retry-After
	lastReadErr    string    // the last read error, so that repeats are not logged
}

// Start follows the log of a running collector.
func Start(cfg Config) *Alerter { return start(cfg, newSender(cfg.Target, cfg.WorkDir)) }

func start(cfg Config, send func(ctx context.Context, text string) error) *Alerter {
	cfg.Level = cmp.Or(cfg.Level, record.Warn)
	if cfg.Diagnostics == nil { // alerts must not fail silently: the user relies on them instead of watching the log
		cfg.Diagnostics = slog.New(slog.NewTextHandler(os.Stderr, nil))
	}
	stats := cfg.Stats()
	a := &Alerter{
		Config: cfg, dir: stats.Dir, send: send, stop: make(chan struct{}), done: make(chan struct{}),
		commands: commandsByGroup{}, commandCache: map[string]jobCommand{},
		groups: groups.NewSet(cfg.Level), backoff: backoff.Backoff{First: groupWait, Max: maxRetryDelay * 2 / 3},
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

// Close sends the pending alerts, because a job often ends right after its error. Call it after the collector's Close.
// Alerts that cannot be sent now are sent by the next start.
func (a *Alerter) Close() {
	close(a.stop)
	<-a.done
	_ = guard.Run(a.flush) // the state is saved before each message
}

func (a *Alerter) flush() {
	err, lastLine := a.groupNewRecords(closeTimeout), ""
	a.logReadError(err)
	if errors.Is(err, context.DeadlineExceeded) {
		lastLine = typed.RewriteCommands(`timed out reading the end of the log; see "logbraid errors"`)
	}
	if a.tail == nil {
		return
	}
	defer a.tail.Close()
	a.sendRemaining(lastLine)
	a.save("")
	if n := len(slices.Concat(a.pendingGroups()...)); n > 0 {
		a.Diagnostics.Warn("alerts are pending; the next start on this log directory sends them", "unsent", n)
	}
}

// sendRemaining sends messages until none is pending. It retries one failure, and any with a short Retry-After.
func (a *Alerter) sendRemaining(lastLine string) {
	limit, retried := closeTimeout, false
	for attempt := 1; attempt <= maxCloseAttempts && !a.throttledBeyondClose(); attempt++ {
		if lastLine == "" && len(a.pendingGroups()) == 0 {
			return
		}
		time.Sleep(time.Until(a.throttledUntil))
		err := a.sendPending(limit, lastLine)
		if err == nil {
			limit, lastLine = closeTimeout, ""
			continue
		}
		throttled := export.RetryAfter(err) > 0
		retry := attempt < maxCloseAttempts && (throttled || !retried)
		a.logSendError(err, retry)
		if !retry {
			return
		}
		if !throttled {
			limit, retried = closeRetryTimeout, true
			time.Sleep(closeRetryDelay)
		}
	}
}

// throttledBeyondClose reports whether the webhook has asked for a longer pause than Close would wait.
func (a *Alerter) throttledBeyondClose() bool { return time.Until(a.throttledUntil) > closeTimeout }

// logSendError announces a retry only if it will happen even if the job ends now.
func (a *Alerter) logSendError(err error, retry bool) {
	msg := "could not send an alert; it stays pending"
	if retry && !a.throttledBeyondClose() {
		msg = "could not send an alert; retrying"
	}
	a.Diagnostics.Warn(msg, "error", err)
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

func (a *Alerter) tick() {
	a.logReadError(a.groupNewRecords(readBudget))
	switch now := time.Now(); {
	case a.sendAt.IsZero() && len(a.pendingGroups()) > 0:
		a.sendAt = now.Add(groupWait)
	case !a.sendAt.IsZero() && !now.Before(a.sendAt) && !now.Before(a.notBefore):
		if err := a.sendPending(sendTimeout, ""); err != nil {
			a.logSendError(err, true)
		}
	case a.tail != nil && now.Sub(a.savedAt) > time.Minute: // limits what must be reread after a crash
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
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	for {
		line, err := a.tail.Next(ctx, committed)
		if a.tail.MissedFiles > 0 {
			a.Diagnostics.Warn("log files were deleted before they were read for alerts", "files", a.tail.MissedFiles)
			a.tail.MissedFiles = 0
		}
		if err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
		g := a.groups.Add(line)
		if g == nil {
			continue
		}
		_ = guard.Run(func() { // after a panic the group alerts without its command
			if g.Count == 1 {
				a.inheritReported(g)
			}
			a.commands.add(g, a.commandOf(line), line)
		})
	}
}

// maxGroupsPerKind is how many new groups of one kind get a line each. More than that are treated as one message that differs every
// time.
const maxGroupsPerKind = 10

// pendingGroups returns the groups that have not alerted yet, or that have a new cause or command. Each list becomes one
// line of the message. The most severe come first, then the oldest.
func (a *Alerter) pendingGroups() (lines [][]*groups.Group) {
	for _, similar := range a.groups.ByKind() {
		similar = slices.DeleteFunc(similar, func(g *groups.Group) bool {
			changed := a.AlertOnNewCauses && g.NewCauses() != nil || len(a.commands.pending(g)) > 0
			return g.Reported && !changed || g.Level < a.Level
		})
		if len(similar) > maxGroupsPerKind {
			lines = append(lines, similar)
		} else {
			lines = slices.AppendSeq(lines, slices.Chunk(similar, 1))
		}
	}
	slices.SortFunc(lines, func(a, b []*groups.Group) int {
		return cmp.Or(cmp.Compare(b[0].Level, a[0].Level), a[0].First.Compare(b[0].First), cmp.Compare(a[0].ID, b[0].ID))
	})
	return lines
}

// sendPending sends one message if anything is pending. It saves the state before sending, so that a crash cannot cause a
// duplicate.
func (a *Alerter) sendPending(limit time.Duration, lastLine string) error {
	defer a.save("")
	a.sendAt = time.Time{}
	text, included := FormatMessage(a.pendingGroups(), a.commands)
	text = strings.TrimSpace(text + "\n" + lastLine)
	if text == "" {
		return nil
	}
	before, commandsBefore := make([]groups.Group, len(included)), maps.Clone(a.commands)
	for i, g := range included {
		before[i] = *g // not a Snapshot, which cannot count further records
		before[i].Messages = slices.Clone(g.Messages)
		g.MarkReported()
		a.commands.markSent(g)
	}
	a.save(text)
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	err := a.send(ctx, text)
	if err == nil {
		a.notBefore = time.Now().Add(minInterval)
		a.backoff.Reset()
		return nil
	}
	for i, g := range included {
		*g = before[i]
	}
	a.commands = commandsBefore
	a.sendAt, a.throttledUntil = time.Now().Add(export.RetryDelay(&a.backoff, err)), time.Now().Add(export.RetryAfter(err))
	return err
}
