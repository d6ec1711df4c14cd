package overview

import (
	"cmp"
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/store/filesystem"
	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/internal/store/reader"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/record"
)

// A View is what there is to see of a running log at a moment. The status page and "collector top" show it.
type View struct {
	OK      bool      `json:"ok"`
	Verdict string    `json:"verdict"`
	Started time.Time `json:"started"`
	Now     time.Time `json:"now"`
	Rate    float64   `json:"rate"` // records per second
	Written uint64    `json:"written"`
	Dropped uint64    `json:"dropped"`
	Lost    uint64    `json:"lost"`
	Active  int       `json:"active"` // workers that have logged in the last minute
	Errors  uint64    `json:"errors"` // records at error and above
	Newest  string    `json:"newest"` // of these, as text

	// Half and Most are the time from the log call to the file that 50 % and 99 % of the newest records took at most.
	Half time.Duration `json:"half"`
	Most time.Duration `json:"most"`

	Slot      int                    `json:"slot"` // seconds that a bar of the chart stands for
	Chart     [Slots]Levels          `json:"chart"`
	Rates     [len(Levels{})]float64 `json:"rates"` // records per second, by level
	Workers   []Worker               `json:"workers"`
	Groups    []Group                `json:"groups"`     // the one that appeared last is the first
	AllGroups int                    `json:"all_groups"` // how many there are
	Files     []File                 `json:"files"`
	Free      uint64                 `json:"free"`   // bytes on the disk; 0: not known
	Missed    string                 `json:"missed"` // why chart, workers and groups do not count all records; "": they do
}

// A File is a log file, with those that were rotated.
type File struct {
	Name    string `json:"name"`
	Size    int64  `json:"size"` // of the one that is being written
	Rotated int    `json:"rotated"`
	Total   int64  `json:"total"`
}

const (
	maxShown = 50                     // groups in a View
	fresh    = 900 * time.Millisecond // how old a View may be: several who look cost what one does
)

// A Watch reads along with a log from its files, until Close.
type Watch struct {
	dir    string
	report func() (status.Report, bool)
	end    context.CancelFunc
	done   chan struct{}

	mu       sync.Mutex
	activity *Activity
	groups   *Groups
	errors   uint64
	newest   string
	missed   time.Time // when the reader last left something out
	trouble  error
	last     View
	delays   collector.Delays // at the time of last
}

// Start begins to read the log of a directory, from a time on. report gives the collector's numbers, and false as long as there are none.
func Start(dir string, since time.Time, report func() (status.Report, bool)) *Watch {
	ctx, end := context.WithCancel(context.Background())
	w := &Watch{dir: dir, report: report, end: end, done: make(chan struct{}), activity: NewActivity(), groups: NewGroups(record.Warn)}
	go func() {
		defer close(w.done)
		w.read(ctx, since)
	}()
	return w
}

// Close ends the reading.
func (w *Watch) Close() {
	w.end()
	<-w.done
}

// read counts what is in the log, and goes on until ctx ends. While there is no log it tries again each second.
func (w *Watch) read(ctx context.Context, since time.Time) {
	for ctx.Err() == nil {
		path, err := reader.Find(w.dir)
		if err == nil {
			err = reader.Follow(ctx, path, reader.Query{Since: since, Light: true}, w.count, func() error { return nil })
			since = time.Now()
		}
		w.mu.Lock()
		w.trouble = err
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
	if w.trouble = nil; f.Missed != "" {
		w.missed = time.Now()
		return nil
	}
	if w.activity.Add(f.Line) < record.Warn {
		return nil
	}
	if g := w.groups.Add(f.Line); g != nil && g.Level >= record.Error {
		w.errors++
		_, w.newest, _ = strings.Cut(g.Example, " ") // without its time
	}
	return nil
}

// View returns what there is to see now. It must not be changed.
func (w *Watch) View() View {
	r, ready := w.report()
	w.mu.Lock()
	defer w.mu.Unlock()
	now := time.Now()
	since := now.Sub(w.last.Now)
	if since < fresh {
		return w.last
	}
	v := View{Now: now, Slot: 1, Verdict: "No collector answers", Errors: w.errors, Newest: w.newest}
	if ready {
		v.Verdict, v.OK = r.Headline()
		v.Started, v.Written, v.Dropped, v.Lost = r.Started, r.Written+r.Foreign, r.Dropped, r.Lost
		if v.Written > w.last.Written && v.Started.Equal(w.last.Started) {
			v.Rate = float64(v.Written-w.last.Written) / since.Seconds()
		}
		if !v.Started.Equal(w.last.Started) {
			w.delays = collector.Delays{} // another collector
		}
		v.Half, v.Most = w.last.Half, w.last.Most // stay while nothing is logged
		if newest := r.Delays.Since(w.delays); newest.Within(1) > 0 {
			v.Half, v.Most = newest.Within(0.5), newest.Within(0.99)
		}
		w.delays = r.Delays
	}
	if now.Sub(v.Started) > Slots*time.Second {
		v.Slot = int(Slot.Seconds())
	}
	v.Chart, v.Rates, v.Workers = w.activity.Chart(now, v.Slot), w.activity.Rates(now), w.activity.Workers(now)
	v.addRuns(r)
	// Not by their last record: groups that go on would change places all the time.
	groups, forgotten := w.groups.List()
	slices.SortFunc(groups, func(a, b Group) int { return cmp.Or(b.Since.Compare(a.Since), cmp.Compare(a.ID, b.ID)) })
	v.Groups, v.AllGroups = groups[:min(len(groups), maxShown)], len(groups)+forgotten
	v.Files = files(w.dir)
	v.Free, _ = filesystem.Free(w.dir)
	if w.trouble != nil {
		v.Missed = "The log cannot be read: " + w.trouble.Error()
	} else if !w.missed.IsZero() {
		v.Missed = "Not all records before " + localTime(w.missed, now) + ` are counted here; "collector errors" reads all.`
	}
	w.last = v
	return v
}

// addRuns adds to the workers what the collector knows of them.
func (v *View) addRuns(r status.Report) {
	byName := map[[2]string]collector.RunStats{}
	for _, w := range r.Workers() {
		byName[[2]string{w.App, w.Worker}] = w
	}
	for i := range v.Workers {
		w := &v.Workers[i]
		runs := byName[[2]string{w.App, w.Name}]
		w.Dropped, w.Lost, w.Buffer = runs.Dropped, runs.Lost, runs.Full
		if v.Now.Sub(w.Seen) < time.Minute {
			v.Active++
		}
	}
}

// maxListed is how many files and directories are looked at: the log may stand in a directory that holds much else.
const maxListed = 5000

// files lists the log files below a directory, the largest first.
func files(dir string) []File {
	all, at, listed := []File{}, map[string]int{}, 0
	_ = fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error { // when it is gone, the verdict says so
		if listed++; listed > maxListed {
			return fs.SkipAll
		}
		if err != nil || e.IsDir() && name != "." && e.Name()[0] == '.' {
			return fs.SkipDir
		}
		base, _, rotated := logdir.ParseRotated(name)
		if rotated {
			name = base
		}
		if !e.Type().IsRegular() || !slices.Contains([]string{".jsonl", ".json", ".log", ".txt"}, filepath.Ext(name)) {
			return nil
		}
		info, err := e.Info()
		if err != nil {
			return nil // deleted a moment ago
		}
		if _, known := at[name]; !known {
			at[name], all = len(all), append(all, File{Name: name})
		}
		f := &all[at[name]]
		if f.Total += info.Size(); rotated {
			f.Rotated++
		} else {
			f.Size = info.Size()
		}
		return nil
	})
	slices.SortStableFunc(all, func(a, b File) int { return cmp.Compare(b.Total, a.Total) })
	return all
}
