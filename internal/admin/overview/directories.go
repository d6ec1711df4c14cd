package overview

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/admin/control"
	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/query/remote"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/verify"
)

// StatsTimeout is how long a collector may take to return its stats.
const StatsTimeout = 3 * time.Second

// fetchReports returns the reports of the collectors running in dirs, and the directories where none responds.
func fetchReports(ctx context.Context, dirs []string) (reports []status.Report, finished []string) {
	ctx, cancel := context.WithTimeout(ctx, StatsTimeout)
	defer cancel()
	for _, dir := range dirs {
		if r, err := (&control.Client{Dir: dir}).Stats(ctx); err == nil {
			reports = append(reports, r)
		} else {
			finished = append(finished, dir)
		}
	}
	return reports, finished
}

// A logState is the state of a log's directories, here and behind pages. Other versions read its JSON.
type logState struct {
	Reports  []status.Report      `json:"reports,omitempty"`
	Finished bool                 `json:"finished,omitempty"` // some directory has no collector that responds
	Stored   []verdict.LogSummary `json:"stored,omitempty"`   // the verdicts of those directories, if requested
}

// readState returns the state of directories and URLs, with the stored verdicts unless cache is nil. The error names the pages
// that the state lacks.
func readState(ctx context.Context, dirs []string, cache *verdictCache) (logState, error) {
	paths, pages, err := remote.Split(dirs)
	reports, finished := fetchReports(ctx, paths)
	all := logState{Reports: reports, Finished: len(finished) > 0}
	if all.Finished && cache != nil {
		all.Stored = append(all.Stored, cache.get(ctx, finished))
	}
	// A caller's deadline must not hide that a page has stalled. The call has a timeout of its own.
	states, errs := remote.CallEach[logState](context.WithoutCancel(ctx), pages, callState, stateArguments{Verdicts: cache != nil})
	for _, s := range states {
		all.Reports = append(all.Reports, s.Reports...)
		all.Stored = append(all.Stored, s.Stored...)
		all.Finished = all.Finished || s.Finished
	}
	return all, errors.Join(append(errs, err)...)
}

// collectorHosts returns the hosts whose collectors hold the locks of dirs, as a list for people, or "" if no lock is held.
// On a shared file system the lock is visible from other machines, where the collector's socket does not answer.
func collectorHosts(dirs []string) string {
	var hosts []string
	for _, dir := range dirs {
		if holder, held := filesystem.ReadLockHolder(layout.StatePath(dir, layout.LockFile)); held {
			hosts = append(hosts, cmp.Or(holder.Machine.Host, "an unknown host"))
		}
	}
	slices.Sort(hosts)
	return strings.Join(slices.Compact(hosts), ", ")
}

// IsComplete reports whether directories and URLs are known to hold every record between them. It verifies their files, unless each
// has a running collector.
func IsComplete(ctx context.Context, dirs []string) (bool, error) {
	state, err := readState(ctx, dirs, nil)
	if err == nil && !state.Finished {
		return status.Merge(state.Reports).Stats.Verdict.Complete(), nil
	}
	r, err := Verify(ctx, dirs, verify.Options{})
	return err == nil && r.Verdict.Complete(), err
}

// verifyFiles returns the verdict on directories and files of this machine.
func verifyFiles(ctx context.Context, paths []string) verdict.LogSummary {
	if log, err := reader.Open(paths...); err == nil && log.AllExternal() {
		return unprovenVerdict("another program has written this log")
	}
	r, err := verify.Check(ctx, paths, verify.Options{})
	if err != nil {
		return unprovenVerdict(err.Error())
	}
	return r.LogSummary()
}

func unprovenVerdict(reason string) verdict.LogSummary {
	return verdict.LogSummary{Verdict: verdict.Of(verdict.Finding{Cause: verdict.Unproven, Count: 1, Detail: reason})}
}

// NewReportFunc returns a Config.Report for directories whose collectors are other processes, which may start and stop.
// Directories without a collector are verified in the background until ctx ends, and again whenever their files change.
func NewReportFunc(ctx context.Context, dirs []string) func() (status.Report, bool) {
	return allAvailable(dirs).NewReportFunc(ctx)
}

// NewReportFunc is like the function [NewReportFunc], but does not wait for a missing part. The verdict names that.
func (a *Availability) NewReportFunc(ctx context.Context) func() (status.Report, bool) {
	var c verdictCache
	return func() (r status.Report, running bool) {
		parts := a.Parts()
		state, err := readState(ctx, parts.Available, &c)
		err = errors.Join(parts.Err, err)
		if err != nil { // first, so that it is the example of its cause
			state.Stored = slices.Insert(state.Stored, 0, unprovenVerdict(err.Error()))
		}
		if len(state.Reports) == 0 {
			r.Stats.Verdict = verdict.Merge(state.Stored...)
			return r, false
		}
		r = status.Merge(state.Reports)
		if len(state.Stored) > 0 {
			r.Stats.Verdict = status.CombinedVerdict(state.Reports, state.Stored...)
			r.SinceStart = r.Stats.Verdict // "since this start" is undefined for a directory without a collector
		}
		return r, true
	}
}

// A verdictCache verifies files in the background and caches the result.
type verdictCache struct {
	mu              sync.Mutex
	busy            bool
	verifiedListing string // the file names and sizes to which last applies
	previousListing string // the names and sizes at the previous call
	last            verdict.LogSummary
}

func (c *verdictCache) get(ctx context.Context, dirs []string) verdict.LogSummary {
	listing := fmt.Sprint(dirs, listFiles(dirs), collectorHosts(dirs)) // a collector can die without changing a file
	for _, dir := range dirs {
		listing += fmt.Sprint(" ", sizeOf(dir)) // dir may be a single file
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	growing := c.previousListing != "" && c.previousListing != listing // for example, written by a collector of another user or machine
	c.previousListing = listing
	switch {
	case listing == c.verifiedListing:
		return c.last
	case growing:
		return unprovenVerdict("the files are changing")
	case !c.busy:
		c.busy = true
		go func() {
			v := verifyFiles(ctx, dirs)
			c.mu.Lock()
			defer c.mu.Unlock()
			c.busy = false
			c.verifiedListing = listing
			c.last = v
		}()
	}
	return unprovenVerdict("the files are being verified")
}

// A FileUsage describes a log file together with its rotated files.
type FileUsage struct {
	Name         string `json:"name"`
	Size         int64  `json:"size"` // of the current file
	RotatedCount int    `json:"rotated"`
	TotalSize    int64  `json:"total"`
}

// listFiles lists the logs of directories, the largest first.
func listFiles(dirs []string) []FileUsage {
	all := []FileUsage{}
	for _, dir := range dirs {
		if remote.IsURL(dir) {
			continue
		}
		logs, _ := layout.ListLogs(dir) // the verdict reports a missing directory
		rotated := map[string][]string{}
		listed := map[string]bool{}
		for _, log := range logs {
			if folder := filepath.Dir(log.Path); !listed[folder] { // list it once: it may hold a log for each of a thousand workers
				listed[folder] = true
				entries, _ := os.ReadDir(folder)
				for _, e := range entries {
					if r, ok := layout.ParseRotated(e.Name()); ok && !r.Temporary {
						base := filepath.Join(folder, r.Base)
						rotated[base] = append(rotated[base], filepath.Join(folder, e.Name()))
					}
				}
			}
			f := FileUsage{Name: log.Name, Size: sizeOf(log.Path), RotatedCount: len(rotated[log.Path])}
			f.TotalSize = f.Size
			if len(dirs) > 1 {
				f.Name = log.Path
			}
			for _, path := range rotated[log.Path] {
				f.TotalSize += sizeOf(path)
			}
			all = append(all, f)
		}
	}
	return largestFirst(all)
}

func largestFirst(files []FileUsage) []FileUsage {
	slices.SortStableFunc(files, func(a, b FileUsage) int { return cmp.Compare(b.TotalSize, a.TotalSize) })
	return files
}

func sizeOf(path string) int64 {
	info, err := os.Stat(path)
	if err != nil {
		return 0 // rotated or deleted a moment ago
	}
	return info.Size()
}
