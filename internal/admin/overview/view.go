package overview

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/admin/histogram"
	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/codec/outcome"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/pkg/collector"
)

// A View is a snapshot of a live log. The status page and "logbraid top" display it.
type View struct {
	OK            bool      `json:"ok"`
	Headline      string    `json:"verdict"`
	Started       time.Time `json:"started"`
	Now           time.Time `json:"now"`
	Rate          float64   `json:"rate"` // records per second
	Written       uint64    `json:"written"`
	Dropped       uint64    `json:"dropped"`
	Lost          uint64    `json:"lost"`
	ActiveWorkers int       `json:"active"` // workers that have logged in the last minute
	Errors        uint64    `json:"errors"` // records at error and above
	LatestError   string    `json:"newest"` // the newest of those records, as text

	Completeness verdict.Verdict `json:"completeness"`   // the data behind the sentence in Headline
	NoCollector  bool            `json:"finished"`       // no collector runs; Written and Completeness are those of the files
	Connected    int             `json:"connected"`      // workers with a run that is alive, even if idle
	Since        time.Time       `json:"since,omitzero"` // workers and groups count no earlier record; zero means the whole log
	TotalWorkers int             `json:"all_workers"`

	// RunningOn names the hosts of collectors that run, if none answers here. Written and Completeness are those of the files.
	RunningOn string `json:"running_on,omitempty"`

	Incidents  []collector.Incident `json:"incidents,omitempty"`   // the open surges and crash loops
	MarksNotes []string             `json:"marks_notes,omitempty"` // why Groups may lack marks

	// P50 and P99 are the median and 99th-percentile latency from the log call to the file, over the newest records.
	P50 time.Duration `json:"half"`
	P99 time.Duration `json:"most"`

	BarSeconds  int                                   `json:"slot"` // seconds per bar of Chart
	Chart       [ChartBars]histogram.LevelCounts      `json:"chart"`
	Rates       [len(histogram.LevelCounts{})]float64 `json:"rates"`      // records per second, by level
	Workers     []Worker                              `json:"workers"`    // recent failures, then the live ones
	Groups      []groups.Group                        `json:"groups"`     // the most recently appeared first
	TotalGroups int                                   `json:"all_groups"` // including those omitted from Groups
	Files       []FileUsage                           `json:"files"`
	Log         collector.LogStats                    `json:"log"`    // zero without a collector
	DiskFree    uint64                                `json:"free"`   // bytes free on the disk; 0 if unknown
	Notice      string                                `json:"missed"` // why Chart, Workers and Groups may lack records, or ""
}

const (
	maxShownGroups = 50                     // groups in a View
	viewTTL        = 900 * time.Millisecond // how long a View is cached, so that several viewers cost no more than one
)

// View returns a current snapshot. It is shared between callers and must not be modified.
func (w *Watcher) View() View {
	w.viewMu.Lock()
	defer w.viewMu.Unlock()
	now := time.Now()
	elapsed := now.Sub(w.lastView.Now)
	if elapsed < viewTTL {
		return w.lastView
	}
	r, idle := w.idleSummary(now)
	ready := idle
	if !idle {
		r, ready = w.Report()
	}
	v := View{
		Now:          now,
		Since:        w.Since,
		BarSeconds:   1,
		Headline:     "No collector answers",
		Completeness: r.Stats.Verdict.With(),
		Files:        listFiles(w.Dirs),
	}
	if len(w.Dirs) == 1 {
		v.DiskFree, _ = filesystem.FreeSpace(w.Dirs[0])
	}
	fromFiles := !ready && r.Stats.Verdict.State != ""
	if fromFiles {
		v.RunningOn = collectorHosts(w.Dirs)
	}
	w.refreshCaveats()
	v.Files = largestFirst(append(v.Files, w.remoteFiles...))
	w.mu.Lock()
	defer w.mu.Unlock()
	v.Errors = w.activity.errors
	v.LatestError = w.latestError
	v.Notice = w.noticeLocked()
	if fromFiles {
		v.NoCollector = v.RunningOn == ""
		v.OK = v.Completeness.Complete()
		v.Written = w.activity.records
		v.Headline = v.headlineOfFiles()
	} else if ready {
		v.Headline, v.OK = r.Headline()
		v.Started = r.Started
		v.Log = r.Log
		v.Incidents = r.Incidents
		v.Written = r.Written + r.Foreign
		v.Dropped = r.Dropped
		v.Lost = r.Lost
		if v.Written > w.lastView.Written && v.Started.Equal(w.lastView.Started) {
			v.Rate = float64(v.Written-w.lastView.Written) / elapsed.Seconds()
		}
		if !v.Started.Equal(w.lastView.Started) {
			w.delays = collector.Delays{} // a different collector, or a restart
		}
		v.P50, v.P99 = w.lastView.P50, w.lastView.P99 // keep the last values while nothing is logged
		if newest := status.DelaysSince(r.Delays, w.delays); status.DelayQuantile(newest, 1) > 0 {
			v.P50, v.P99 = status.DelayQuantile(newest, 0.5), status.DelayQuantile(newest, 0.99)
		}
		w.delays = r.Delays
	}
	if now.Sub(v.Started) > ChartBars*time.Second {
		v.BarSeconds = int(BarWidth.Seconds())
	}
	v.Chart = w.activity.Chart(now, v.BarSeconds)
	v.Rates = w.activity.Rates(now)
	if idle {
		v.copyWorkers(&w.lastView)
	} else {
		v.Workers = w.activity.Workers(now)
		v.addRunStats(r, len(w.Dirs) == 0)
		w.workersVersion = w.workersVersionLocked(r)
		w.workersBuiltAt = now
	}
	// Sorting by the last record would reorder the active groups all the time.
	list, evicted := w.groups.Snapshot()
	slices.SortFunc(list, func(a, b groups.Group) int { return cmp.Or(b.Onset.Compare(a.Onset), cmp.Compare(a.ID, b.ID)) })
	v.Groups = list[:min(len(list), maxShownGroups)]
	w.marks.Apply(v.Groups, now)
	v.MarksNotes = w.marksNotes
	v.TotalGroups = len(list) + evicted
	w.lastView = v
	return v
}

// headlineOfFiles is the headline when no collector answers.
func (v *View) headlineOfFiles() string {
	switch {
	case v.RunningOn != "":
		return "The collector is running on " + v.RunningOn + ". Ask there for its tasks. The files so far: " + v.Completeness.String()
	case v.Completeness.State == verdict.Unknown:
		return "No collector answers. Completeness is " + v.Completeness.String()
	}
	return "No collector is running. The log is " + v.Completeness.String()
}

// addRunStats adds the collector's counters to the workers. It also adds the workers that have no record in the view, if they
// are still running or have lost or dropped records. With all, it adds every worker.
func (v *View) addRunStats(r status.Report, all bool) {
	index := map[[2]string]int{}
	for i, w := range v.Workers {
		index[[2]string{w.App, w.Name}] = i
		v.Workers[i].heardAt = w.LastSeen
		if v.Now.Sub(w.LastSeen) < time.Minute {
			v.ActiveWorkers++
			v.Workers[i].live = w.Failure == "" && !v.NoCollector // unless the collector knows better
		}
	}
	for _, runs := range r.TotalsByWorker() {
		if runs.Active {
			v.Connected++
		}
		i, known := index[[2]string{runs.App, runs.Worker}]
		if !known {
			if !all && runs.Ended && runs.Lost+runs.Dropped == 0 {
				continue
			}
			i = len(v.Workers)
			v.Workers = append(v.Workers, Worker{App: runs.App, Name: runs.Worker})
		}
		w := &v.Workers[i]
		w.Dropped = runs.Dropped
		w.Lost = runs.Lost
		w.BufferPercent = runs.Full
		w.live = runs.Active
		w.heardAt = cmp.Or(runs.LastSeen, w.heardAt)
		if runs.Vanished {
			w.Failure = cmp.Or(w.Failure, outcome.Vanished)
		}
	}
	v.Workers = livingFirst(v.Workers)
	v.TotalWorkers = len(v.Workers)
}

// ProgressLines returns a job's progress line, and a second line with the newest error if there is one.
func (v View) ProgressLines() []string {
	lines := []string{fmt.Sprintf("workers: %d   records/s: %.0f   errors so far: %d", v.ActiveWorkers, v.Rate, v.Errors)}
	if v.Notice != "" {
		lines[0] += " or more"
	}
	if !v.OK {
		lines[0] += "   " + text.Printable(v.Headline)
	}
	if v.LatestError != "" {
		lines = append(lines, "newest: "+v.LatestError)
	}
	return lines
}
