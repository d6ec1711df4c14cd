package collector

import (
	"fmt"
	"log/slog"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/input/source"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
)

// A Part describes which records a log directory holds, where several collectors share them. Its slices are read-only. Its
// fields are:
//
//	ID, Location     string   // the ID stays the same when the directory moves; the location is host:directory
//	PartitionCount   int      // 0 without partitions
//	Partitions       []int    // those that the collector has, or stands by for
//	FormerPartitions []int    // those that it has given up
//	Apps             []string // empty means all
//	Pair             string   // the stream of its failover pair
//	Earlier          []struct { // the logs that had some of its partitions before
//		ID, Location string
//		Until        time.Time
//		Replaced     bool // without a handover; counts against the verdict
//	}
type Part = verdict.Part

// A partFile keeps the directory's Part in layout.PartFile. Any goroutine may use it.
type partFile struct {
	dir     string
	current atomic.Pointer[Part] // nil for a log that has always been whole

	mu      sync.Mutex // orders the updates; readers of current do not wait for the disk
	unsaved bool
}

// parts returns the Part, if there is one.
func (f *partFile) parts() []Part {
	if p := f.current.Load(); p != nil {
		return []Part{*p}
	}
	return nil
}

// update changes the Part, if there is one, and saves it. After an error the change holds, and the next call saves it.
func (f *partFile) update(change func(*Part)) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	old := f.current.Load()
	if old == nil {
		return nil
	}
	next := *old
	change(&next)
	if !f.unsaved && reflect.DeepEqual(next, *old) {
		return nil
	}
	err := layout.SavePart(f.dir, next)
	f.current.Store(&next)
	f.unsaved = err != nil
	if err != nil {
		return fmt.Errorf("record which part of the log this is: %w", err)
	}
	return nil
}

// updatePart is for a change that must not hold up the log. Each periodic check retries a failed save.
func (w *writer) updatePart(change func(*Part)) {
	if err := w.part.update(change); err != nil {
		w.reporter.logThrottled(slog.LevelWarn, "cannot save "+layout.PartFile+"; retrying", "", "error", err)
	}
}

// A partRecorder records in the Part what one start of the collector takes.
type partRecorder struct {
	writer *writer
	config *resolvedConfig
	logID  string
	// unrecorded is set if the directory was used before without a Part.
	unrecorded bool
}

// openPart loads the Part, or begins one if other collectors get some of the records.
func (w *writer) openPart(rc *resolvedConfig) (*partRecorder, error) {
	part, found, err := layout.LoadPart(rc.dir)
	if err != nil && !found {
		return nil, fmt.Errorf("read which part of the log this is: %w", err)
	}
	r := &partRecorder{writer: w, config: rc}
	if !found && !rc.isSharded() {
		return r, nil
	}
	if err != nil {
		w.reporter.log.Warn("the list of earlier logs is lost", "error", err)
		w.reportIncident(verdict.Unproven, 1, layout.PartFile+" was damaged, so earlier logs may be missing")
	}
	w.part.unsaved = err != nil
	r.unrecorded = part.ID != "" && (!found || err != nil)
	w.part.current.Store(&part)
	r.logID = part.ID
	if part.ID != "" {
		return r, nil
	}
	// A new directory gets its Part at once. Otherwise it would count as unrecorded after a refused start.
	r.logID, err = layout.EnsureReaderName(rc.dir)
	if err != nil {
		return nil, err
	}
	r.recordCoverage(nil, nil)
	return r, nil
}

// recordCoverage records the settings in effect, with the partitions that the log has and those that it is handing over.
func (r *partRecorder) recordCoverage(owned, leaving []int) {
	rc := r.config
	r.writer.updatePart(func(p *Part) {
		had := leaving
		if p.PartitionCount == rc.partitions.Total {
			had = slices.Concat(leaving, p.Partitions, p.FormerPartitions)
		}
		*p = Part{ID: r.logID, Location: layout.Location(rc.dir), PartitionCount: rc.partitions.Total, Earlier: p.Earlier}
		for n := range rc.partitions.Total {
			if slices.Contains(owned, n) {
				p.Partitions = append(p.Partitions, n)
			} else if slices.Contains(had, n) {
				p.FormerPartitions = append(p.FormerPartitions, n)
			}
		}
		for _, app := range rc.Apps {
			p.Apps = append(p.Apps, strings.TrimSpace(app))
		}
		if rc.Failover && len(owned)+len(had) > 0 {
			p.Pair = rc.Stream.Name
		}
	})
}

// recordPreviousOwner records the log that a partition comes from. An error keeps the partition from being taken, since that
// overwrites the only other trace of that log.
func (r *partRecorder) recordPreviousOwner(o source.PreviousOwner) error {
	now := time.Now()
	if r.config.Clock != nil {
		now = r.config.Clock()
	}
	// Rounded up, so that the partitions of one handover need one save.
	earlier := verdict.EarlierLog{ID: o.LogID, Location: o.Location, Until: now.UTC().Truncate(time.Second).Add(time.Second)}
	w := r.writer
	before := verdict.ReplacedFinding(w.part.parts())
	err := w.part.update(func(p *Part) {
		partner := p.Pair == r.config.Stream.Name
		hadIt := slices.Contains(p.Partitions, o.Partition) || slices.Contains(p.FormerPartitions, o.Partition)
		// Version 1 of an ownership may lack the ID, and a location changes with each new container.
		mayBeThisLog := r.unrecorded || hadIt
		if o.LogID == "" && mayBeThisLog {
			return
		}
		upgradedPartner := r.unrecorded && r.config.Failover
		earlier.Replaced = !o.HandedOver && !partner && !upgradedPartner
		p.Earlier = verdict.WithEarlierLog(p.Earlier, earlier)
	})
	if verdict.ReplacedFinding(w.part.parts()).Count > before.Count {
		const msg = "replacing another log without a handover; its records are not copied"
		w.queueStartRecord()
		w.reporter.queue(newCollectorRecord(record.Warn, msg, "log", earlier.String()).shownIf(w.reporter.shows(slog.LevelWarn)))
		w.reporter.log.Warn(msg, "log", earlier.String())
	}
	return err
}

// acceptReplacements ends the findings about these logs, unless one was replaced again since. Readers still name them.
func (w *writer) acceptReplacements(accepted []verdict.EarlierLog) {
	w.updatePart(func(p *Part) {
		p.Earlier = slices.Clone(p.Earlier)
		for i, e := range p.Earlier {
			if j := slices.IndexFunc(accepted, e.IsSameLog); j >= 0 && accepted[j].Until.Equal(e.Until) {
				p.Earlier[i].Replaced = false
			}
		}
	})
}

// expireEarlierLogs forgets the logs whose records are all older than the retained log.
func (w *writer) expireEarlierLogs() {
	var expired Part
	w.updatePart(func(p *Part) {
		var kept []verdict.EarlierLog
		for _, e := range p.Earlier {
			if e.Until.UnixMilli() > w.dir.RetentionHorizon() {
				kept = append(kept, e)
			} else {
				expired.Earlier = append(expired.Earlier, e)
			}
		}
		p.Earlier = kept
	})
	if f := verdict.ReplacedFinding([]Part{expired}); f.Count > 0 {
		w.reporter.queueRecord(record.Info, wire.MsgFindingsExpired, "findings", f.String())
	}
}
