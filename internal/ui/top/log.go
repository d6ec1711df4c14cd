package top

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/admin/overview"
	"github.com/logbraid/logbraid/internal/codec/outcome"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/pkg/record"
)

const (
	maxLogLines    = 1000 // lines kept of a worker's live log
	contextRecords = 100  // records on each side of an error
)

// A workerLog shows one worker's log until cancelRead is called: either its live tail, or the context of one of its errors.
type workerLog struct {
	dirs         []string
	workerFilter record.Filter
	zone         *time.Location
	redraw       func()
	cancelRead   context.CancelFunc // cancels the current read

	mu           sync.Mutex
	text         []string
	scrollOffset int        // lines below the last one shown
	shownError   reader.Ref // the error shown; zero if none
	statusText   string     // for the title
}

func openWorkerLog(dirs []string, w overview.Worker, zone *time.Location, redraw func()) *workerLog {
	l := &workerLog{
		dirs:         dirs,
		workerFilter: record.Filter{Apps: []string{w.App}, Workers: []string{w.Name}},
		zone:         zone,
		redraw:       redraw,
		cancelRead:   func() {},
	}
	l.handleKey("end", 0)
	return l
}

// handleKey handles a key press. pageHeight is the number of log lines on the screen.
func (l *workerLog) handleKey(key string, pageHeight int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch key {
	case "end", "f":
		l.text, l.scrollOffset, l.shownError = nil, 0, reader.Ref{}
		l.startReadLocked("live", l.follow)
	case "e", "n":
		from := l.shownError
		l.startReadLocked("searching ...", func(ctx context.Context, log *reader.Log) error {
			return l.jumpToError(ctx, log, from, key == "n", pageHeight)
		})
	default:
		up := map[string]int{"up": 1, "k": 1, "down": -1, "j": -1, "pgup": pageHeight, "pgdown": -pageHeight, "space": -pageHeight}[key]
		l.scrollOffset = max(0, min(l.scrollOffset+up, len(l.text)-pageHeight))
		if l.scrollOffset > 0 && l.statusText == "live" {
			l.cancelRead() // so that the lines stay where they are
			l.statusText = "paused"
		}
	}
}

// startReadLocked cancels the current read, and calls read in the background.
func (l *workerLog) startReadLocked(state string, read func(ctx context.Context, log *reader.Log) error) {
	l.cancelRead()
	ctx, cancel := context.WithCancel(context.Background())
	l.cancelRead, l.statusText = cancel, state
	go func() {
		defer l.redraw()
		log, err := reader.Open(l.dirs...)
		if err == nil {
			err = read(ctx, log)
		}
		if err != nil {
			_ = l.update(ctx, func() { l.statusText = text.Printable(err.Error()) })
		}
	}()
}

// update calls do with the lock held, unless a key press has cancelled this read.
func (l *workerLog) update(ctx context.Context, do func()) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if ctx.Err() == nil {
		do()
	}
	return ctx.Err()
}

func (l *workerLog) follow(ctx context.Context, log *reader.Log) error {
	req := reader.Request{
		Selection:   reader.Selection{Filter: filter.Filter{Filter: l.workerFilter}, Last: maxLogLines},
		ReadOptions: reader.ReadOptions{Throttled: true},
	}
	return log.Follow(ctx, req, func(f reader.Result) error {
		return l.update(ctx, func() {
			l.text = append(l.text, l.screenLines(f)...)
			l.text = l.text[max(0, len(l.text)-maxLogLines):]
		})
	}, func() error { l.redraw(); return nil })
}

var errFound = errors.New("the error is found")

// jumpToError finds the error before from, or after it if next is set, and shows it in the middle of the screen.
func (l *workerLog) jumpToError(ctx context.Context, log *reader.Log, from reader.Ref, next bool, pageHeight int) error {
	q, notFound := reader.Selection{Filter: filter.Filter{Filter: l.workerFilter, Until: from.Time}, Last: 1}, "no earlier error"
	if next {
		q, notFound = reader.Selection{Filter: filter.Filter{Filter: l.workerFilter, Since: from.Time.Add(1)}}, "no later error"
	}
	q.Filter.Level = record.Error
	var at reader.Ref
	err := log.Read(ctx, reader.Request{Selection: q}, func(f reader.Result) error {
		r, err := record.Parse(f.Line)
		if err != nil {
			return nil
		}
		at = reader.Ref{Time: r.Time, Run: r.Run, Seq: r.Seq}
		return errFound
	})
	if !errors.Is(err, errFound) {
		return cmp.Or(err, errors.New(notFound))
	}
	var text []string
	errorLine := 0
	err = overview.ReadRecordContext(ctx, log, at, contextRecords, func(f reader.Result) error {
		lines := l.screenLines(f)
		if f.Match {
			errorLine, lines[0] = len(text), red+"> "+reset+lines[0]
		}
		text = append(text, lines...)
		return nil
	})
	if err != nil {
		return err
	}
	return l.update(ctx, func() {
		l.text = text
		l.scrollOffset = max(0, len(text)-max(pageHeight, errorLine+pageHeight/2))
		l.shownError = at
		l.statusText = "context of an error"
	})
}

func (l *workerLog) screenLines(f reader.Result) []string {
	if f.Notice != "" {
		return []string{dim + "-- " + f.Notice + " --"}
	}
	text := record.AppendText(nil, outcome.WithoutRepeatedTask(f.Line), record.TextOptions{Color: true, Stack: true, Zone: l.zone})
	return strings.Split(string(text[:len(text)-1]), "\n")
}

// render returns a title and a page of the log, and the help line for the keys.
func (l *workerLog) render(pageHeight int) (lines []string, keys string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	title := bold + text.Printable(l.workerFilter.Apps[0]+"/"+l.workerFilter.Workers[0]) + reset + "  " + dim + l.statusText
	end := len(l.text) - l.scrollOffset
	return slices.Concat([]string{title}, l.text[max(0, end-pageHeight):end]),
		"e: previous error   n: next error   up, down   f: live   escape: back   q: quit"
}
