// Package alert tells people what went wrong in a log: each group once for each command, and again after an hour of
// silence. It reads the log's files, so it cannot hold up the writer.
//
// Its state file holds the groups and the place up to which they count the log. A new start goes on from there.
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
	typed "github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/handler/export"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/record"
)

const (
	gather   = 10 * time.Second // how long a new group is counted before it is told
	between  = time.Minute      // two messages, at least
	maxRetry = 5 * time.Minute  // the longest time between two attempts
	sendTime = 10 * time.Second // for one attempt

	readTime   = 50 * time.Millisecond // of each second; in a flood the alerts come late, and the writer is not slowed
	lastChance = export.Patience       // how long Close reads, and then how long it waits for a message
	maxFinal   = 5                     // attempts of Close; more messages at once would flood a channel
)

// Config says who is told of what.
type Config struct {
	To          string       // a URL or a shell command
	Level       record.Level // this one and above; zero: warn
	Causes      bool         // also tell of a new cause in a group that was told
	Stats       func() collector.Stats
	Diagnostics *slog.Logger // nil: standard error
}

// An Alert reads along from Start to Close. Its goroutine owns the fields, then Close.
type Alert struct {
	Config
	dir  string
	send func(ctx context.Context, text string) error
	end  chan struct{}
	done chan struct{}

	tail      *reader.Tail // nil: there is no log yet
	file      string       // that tail reads, below dir
	handler   int          // that writes it; -1: none does
	groups    *groups.Set
	commands  commands
	jobs      map[string]command // by job and app; a cache
	earlier   []groups.Group     // see regroup
	saved     time.Time
	due       time.Time // when the next message leaves; zero: there is nothing to tell
	quiet     time.Time // before it nothing is sent
	backoff   backoff.Backoff
	throttled time.Time // the end of the webhook's Retry-After
	said      string    // the last trouble with reading
}

// Start reads the log of a running collector.
func Start(cfg Config) *Alert { return start(cfg, sender(cfg.To)) }

func start(cfg Config, send func(ctx context.Context, text string) error) *Alert {
	cfg.Level = cmp.Or(cfg.Level, record.Warn)
	if cfg.Diagnostics == nil { // nobody watches a log whose alerts fail in silence
		cfg.Diagnostics = slog.New(slog.NewTextHandler(os.Stderr, nil))
	}
	stats := cfg.Stats()
	a := &Alert{
		Config: cfg, dir: stats.Dir, send: send, end: make(chan struct{}), done: make(chan struct{}),
		commands: commands{}, jobs: map[string]command{},
		groups: groups.NewSet(cfg.Level), backoff: backoff.Backoff{First: gather, Max: maxRetry * 2 / 3},
	}
	a.groups.Causes = cfg.Causes
	var urls []string
	for _, h := range stats.Handlers {
		urls = append(urls, h.Name)
	}
	var whole bool
	if a.handler, whole = source(urls, cfg.Level); !whole {
		fields := []any{"add", "json://" + filepath.ToSlash(a.dir) + "/errors.jsonl?level=" + cfg.Level.String()}
		if a.handler >= 0 {
			fields = append(fields, "reading", urls[a.handler])
		}
		a.Diagnostics.Warn("some alerts can never fire: no JSON file gets all records at the alert level", fields...)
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
		more = typed.Hint(`timed out reading the end of the log; see "logbraid errors"`)
	}
	if a.tail == nil {
		return
	}
	defer a.tail.Close()
	// Go on while messages arrive. Wait only for a webhook that has said how long, and not past lastChance.
	for sent := 0; sent < maxFinal && time.Until(a.throttled) <= lastChance && (more != "" || len(a.news()) > 0); sent++ {
		time.Sleep(time.Until(a.throttled))
		if a.tell(lastChance, more) {
			more = ""
		} else if !a.throttled.After(time.Now()) {
			break
		}
	}
	a.save("")
	if n := len(slices.Concat(a.news()...)); n > 0 {
		a.Diagnostics.Warn("alerts are pending; the next start on this log directory sends them", "unsent", n)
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
	if a.handler < 0 {
		return nil
	}
	h := a.Stats().Handlers[a.handler]
	committed := layout.Place(h.To)
	if a.tail == nil {
		if committed.Generation == 0 {
			return nil
		}
		a.file = h.File
		a.load(layout.Place(h.From))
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
		g := a.groups.Add(line)
		if g == nil {
			continue
		}
		if g.Count == 1 {
			a.inherit(g)
		}
		a.commands.add(g, a.commandOf(line), line)
	}
}

// maxAlike is how many new groups of a kind get a line each. More are taken for one message that is new each time.
const maxAlike = 10

// news returns the groups that are not told yet or have a new cause or command, a list for each line: the most severe first, then as they came.
func (a *Alert) news() (lines [][]*groups.Group) {
	for _, alike := range a.groups.ByKind() {
		alike = slices.DeleteFunc(alike, func(g *groups.Group) bool {
			changed := a.Causes && g.NewCauses() != nil || len(a.commands.pending(g)) > 0
			return g.Told && !changed || g.Level < a.Level
		})
		if len(alike) > maxAlike {
			lines = append(lines, alike)
		} else {
			lines = slices.AppendSeq(lines, slices.Chunk(alike, 1))
		}
	}
	slices.SortFunc(lines, func(a, b []*groups.Group) int {
		return cmp.Or(cmp.Compare(b[0].Level, a[0].Level), a[0].First.Compare(b[0].First), cmp.Compare(a[0].ID, b[0].ID))
	})
	return lines
}

// tell sends one message, if there is something to tell. It notes that first: after a crash the message must not come twice.
func (a *Alert) tell(limit time.Duration, lastLine string) (ok bool) {
	defer a.save("")
	a.due = time.Time{}
	text, told := message(a.news(), a.commands)
	if text = strings.TrimSpace(text + "\n" + lastLine); text == "" {
		return true
	}
	before, commandsBefore := make([]groups.Group, len(told)), maps.Clone(a.commands)
	for i, g := range told {
		before[i] = g.Copy()
		g.MarkTold()
		a.commands.markSent(g)
	}
	a.save(text)
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	err := a.send(ctx, text)
	if err == nil {
		a.quiet = time.Now().Add(between)
		a.backoff.Reset()
		return true
	}
	for i, g := range told {
		*g = before[i]
	}
	a.commands = commandsBefore
	a.Diagnostics.Warn("could not send an alert; retrying", "error", err)
	a.due, a.throttled = time.Now().Add(export.Pause(&a.backoff, err)), time.Now().Add(export.RetryAfter(err))
	return false
}
