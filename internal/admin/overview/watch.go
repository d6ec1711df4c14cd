package overview

import (
	"context"
	"strings"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/record"
)

// Window is how far back top and a collector's own page begin to read.
const Window = Slots * Slot

const caveatsEvery = 5 * time.Second

// A Config says what a Watch looks at.
type Config struct {
	Dirs []string // read as one log; none: the files are on another machine
	// Since is where reading begins. The reader then leaves the processors to the writer, and skips what is too much for that.
	// Zero reads the whole log.
	Since time.Time
	// Report gives the collectors' numbers, and false while none answers; the report may then hold the verdict of the files.
	Report func() (status.Report, bool)
}

// A Watch reads along with a log from its files, until Close.
type Watch struct {
	Config
	began time.Time
	end   context.CancelFunc
	done  sync.WaitGroup

	viewing sync.Mutex // taken before mu
	last    View
	delays  collector.Delays // at the time of last
	caveats []string
	checked time.Time // the caveats

	mu       sync.Mutex
	activity *Activity
	groups   *groups.Set
	errors   uint64
	newest   string
	missed   string // what the reader last left out
	trouble  error
	counted  bool // a record, since the reader's last pause
	caughtUp bool
}

// Start watches one directory from a time on.
func Start(dir string, since time.Time, report func() (status.Report, bool)) *Watch {
	return Config{Dirs: []string{dir}, Since: since, Report: report}.Start()
}

// Start begins to read.
func (c Config) Start() *Watch {
	ctx, end := context.WithCancel(context.Background())
	w := &Watch{Config: c, began: time.Now(), end: end, activity: NewActivity(), groups: groups.NewSet(record.Warn)}
	if len(c.Dirs) > 0 {
		w.done.Go(func() { w.read(ctx) })
	}
	return w
}

// Close ends the reading.
func (w *Watch) Close() {
	w.end()
	w.done.Wait()
}

// read counts what is in the log, and goes on until ctx ends. While there is no log it tries again each second.
func (w *Watch) read(ctx context.Context) {
	req := reader.Request{Filter: filter.Filter{Since: w.Since}, Light: !w.Since.IsZero()}
	for ctx.Err() == nil {
		log, err := reader.Open(w.Dirs...)
		if err == nil {
			err = log.Follow(ctx, req, w.count, w.idle)
		}
		w.mu.Lock()
		if w.trouble = err; w.activity.records > 0 && err != nil { // reading from the beginning would count them twice
			req.Filter.Since, w.missed = time.Now(), err.Error()
		}
		w.mu.Unlock()
		select {
		case <-ctx.Done():
		case <-time.After(time.Second):
		}
	}
}

func (w *Watch) count(f reader.Found) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.trouble, w.counted = nil, true; f.Missed != "" {
		w.missed = f.Missed
		return nil
	}
	if w.activity.Add(f.Line) < record.Warn {
		return nil
	}
	if g := w.groups.Add(f.Line); g != nil && g.Level >= record.Error {
		w.errors++
		_, w.newest, _ = strings.Cut(g.Newest(), " ") // without its time
	}
	return nil
}

// idle notes when the backlog is read. The reader also pauses in the middle of it.
func (w *Watch) idle() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.caughtUp = w.caughtUp || !w.counted || w.activity.second >= w.began.Unix()
	w.trouble, w.counted = nil, false
	return nil
}

// missedLocked says why the counts may lack records.
func (w *Watch) missedLocked() string {
	notes := w.caveats[:len(w.caveats):len(w.caveats)]
	switch {
	case len(w.Dirs) == 0:
		notes = append(notes, "errors and rates by worker need the log files: use --dir on the collector's machine")
	case w.trouble != nil:
		notes = append(notes, "the log cannot be read: "+w.trouble.Error())
	case w.missed != "":
		notes = append(notes, "not all records are counted ("+w.missed+program.Hint(`); "logbraid errors" reads all that the files hold`))
	case !w.caughtUp:
		notes = append(notes, "still reading the log")
	}
	all := strings.Join(notes, "; ")
	return strings.ToUpper(all[:min(1, len(all))]) + all[min(1, len(all)):]
}

// checkCaveats can take a moment, so it runs only while somebody looks.
func (w *Watch) checkCaveats() {
	if time.Since(w.checked) < caveatsEvery {
		return
	}
	if log, err := reader.Open(w.Dirs...); err == nil {
		w.caveats, w.checked = log.Caveats(), time.Now()
	}
}
