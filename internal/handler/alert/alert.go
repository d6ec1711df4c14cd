// Package alert tells people what went wrong in a log: each group once, and again when it comes back after an hour of
// silence. It reads the log's files, so it cannot hold up the writer.
//
// .logbraid/alerts.json holds the groups and the place up to which they count the log. A new start goes on from there.
package alert

import (
	"cmp"
	"context"
	"errors"
	"io"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/query/overview"
	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/internal/store/reader"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/record"
)

const (
	gather   = 10 * time.Second // how long a new group is counted before it is told
	between  = time.Minute      // two messages, at least
	maxRetry = 5 * time.Minute  // the longest time between two attempts
	sendTime = 10 * time.Second // for one attempt

	readTime   = 50 * time.Millisecond // of each second; in a flood the alerts come late, and the writer is not slowed
	lastChance = 5 * time.Second       // how long Close reads, and then how long it sends
)

// Config says who is told of what.
type Config struct {
	To          string       // a URL or a shell command
	Level       record.Level // this one and above; zero: warn
	Stats       func() collector.Stats
	Diagnostics *slog.Logger
}

// An Alert reads along from Start to Close. Its goroutine owns the fields, then Close.
type Alert struct {
	Config
	dir  string
	send func(ctx context.Context, text string) error
	end  chan struct{}
	done chan struct{}

	tail   *reader.Tail // nil: there is no log yet
	file   string       // that tail reads, below dir
	groups *overview.Groups
	saved  time.Time
	due    time.Time     // when the next message leaves; zero: there is nothing to tell
	quiet  time.Time     // before it nothing is sent
	retry  time.Duration // after the next failure
	said   string        // the last trouble with reading
}

// Start reads the log of a running collector.
func Start(cfg Config) *Alert { return start(cfg, sender(cfg.To)) }

func start(cfg Config, send func(ctx context.Context, text string) error) *Alert {
	cfg.Level = cmp.Or(cfg.Level, record.Warn)
	a := &Alert{
		Config: cfg, dir: cfg.Stats().Dir, send: send, end: make(chan struct{}), done: make(chan struct{}),
		groups: overview.NewGroups(cfg.Level), retry: gather,
	}
	go a.run()
	return a
}

// Close tells what is left: a job often ends right after its error. Call it after the collector's Close. What cannot be
// sent now is told by the next start.
func (a *Alert) Close() {
	close(a.end)
	<-a.done
	err, more := a.read(lastChance), ""
	if a.trouble(err); errors.Is(err, context.DeadlineExceeded) {
		more = `the end of the log was too long to read; see "collector errors"`
	}
	if a.tail != nil {
		a.tell(lastChance, more)
		a.tail.Close()
	}
}

func (a *Alert) run() {
	defer close(a.done)
	_ = a.read(readTime) // notes where the log stands; it may not be there yet
	for {
		select {
		case <-a.end:
			return
		case <-time.After(time.Second):
		}
		a.trouble(a.read(readTime))
		switch now := time.Now(); {
		case a.due.IsZero() && len(a.news()) > 0:
			a.due = now.Add(gather)
		case !a.due.IsZero() && !now.Before(a.due) && !now.Before(a.quiet):
			a.tell(sendTime, "")
		case a.tail != nil && now.Sub(a.saved) > time.Minute: // so that there is little to read again after a crash
			a.save("")
		}
	}
}

func (a *Alert) trouble(err error) {
	if err != nil && !errors.Is(err, context.DeadlineExceeded) && err.Error() != a.said {
		a.said = err.Error()
		a.Diagnostics.Warn("cannot read the log for alerts", "error", err)
	}
}

// read counts the records that are committed, as far as it gets in the time.
func (a *Alert) read(limit time.Duration) error {
	if a.tail == nil {
		path, err := reader.Find(a.dir)
		if err != nil {
			return err
		}
		path, _ = filepath.Rel(a.dir, path) // it is below dir
		a.file = filepath.ToSlash(path)
	}
	handlers := a.Stats().Handlers
	i := slices.IndexFunc(handlers, func(h collector.HandlerStats) bool { return h.File == a.file })
	if i < 0 {
		return errors.New("no handler writes " + a.file)
	}
	committed := logdir.Place(handlers[i].To)
	if a.tail == nil {
		if committed.Generation == 0 {
			return nil
		}
		a.load(logdir.Place(handlers[i].From))
	}
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	for {
		line, err := a.tail.Next(ctx, committed)
		if a.tail.Missed > 0 {
			a.Diagnostics.Warn("log files were deleted before they were read for alerts", "files", a.tail.Missed)
			a.tail.Missed = 0
		}
		if err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
		a.groups.Add(line)
	}
}

// maxAlike is how many new groups of a kind get a line each. More are taken for one message that is new each time.
const maxAlike = 10

// news returns the groups that are not told yet, a list for each line: the most severe first, then as they came.
func (a *Alert) news() (lines [][]*overview.Group) {
	for _, alike := range a.groups.ByKind() {
		alike = slices.DeleteFunc(alike, func(g *overview.Group) bool { return g.Told || g.Level < a.Level })
		if len(alike) > maxAlike {
			lines = append(lines, alike)
		} else {
			lines = slices.AppendSeq(lines, slices.Chunk(alike, 1))
		}
	}
	slices.SortFunc(lines, func(a, b []*overview.Group) int {
		return cmp.Or(cmp.Compare(b[0].Level, a[0].Level), a[0].First.Compare(b[0].First), cmp.Compare(a[0].ID, b[0].ID))
	})
	return lines
}

// tell sends one message, if there is something to tell. It notes that first: after a crash the message must not come twice.
func (a *Alert) tell(limit time.Duration, lastLine string) {
	defer a.save("")
	a.due = time.Time{}
	text, told := message(a.news())
	if text = strings.TrimSpace(text + "\n" + lastLine); text == "" {
		return
	}
	for _, g := range told {
		g.Told = true
	}
	a.save(text)
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	err := a.send(ctx, text)
	if err == nil {
		a.quiet, a.retry = time.Now().Add(between), gather
		return
	}
	for _, g := range told {
		g.Told = false
	}
	a.Diagnostics.Warn("could not send an alert; it will be tried again", "error", err)
	a.due, a.retry = time.Now().Add(a.retry), min(2*a.retry, maxRetry)
}
