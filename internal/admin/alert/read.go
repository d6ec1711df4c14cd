package alert

import (
	"context"
	"errors"
	"io"
	"path/filepath"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/base/awake"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/follow"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/record"
)

const (
	readBudget   = 50 * time.Millisecond // per second; a flood delays the alerts instead of slowing the writer
	saveInterval = time.Minute           // limits what must be reread after a crash

	rereadTimeout = 10 * time.Second // for a search in what was read before
)

// Grouping a warning costs more than writing it, so a retry loop outruns the alerter. No warning is skipped, since any may have a new
// cause. But while the alerter is behind, a second reader runs ahead and groups only the errors, which it finds at little cost.
const (
	aheadBudget    = 250 * time.Millisecond // per second
	maxErrorsAhead = 1000                   // per second; a flood of errors gets no more time than another
)

// catchUp is the step on the disk of each tick. After a panic in a record, the next call resumes behind that record.
func (w *watcher) catchUp() {
	stats := w.Stats()
	canArrive := !w.isShared && canRecordsArrive(stats) && !w.outages.lasts()
	w.isListening = false
	w.silences.observe(stats.Apps, canArrive)
	err := w.groupNewRecords(readBudget)
	w.logReadError(err)
	w.isListening = canArrive && (err == nil || errors.Is(err, context.DeadlineExceeded))
	now := time.Now()
	isCaughtUp := err == nil && w.tail != nil
	if isCaughtUp && now.Sub(w.startedAt) >= backlogWait && !w.outages.mayHaveBacklog(now) {
		w.heardUntil = now
	}
	if w.isListening || w.isShared {
		w.judgeLoops(stats.Apps)
	}
	w.publishIncidents()
	if w.isSaveDue(now) {
		w.save()
	}
}

// isSaveDue reports whether to save the state. That includes the end of each file: retention may delete the file, which would count
// as unread after a kill.
func (w *watcher) isSaveDue(now time.Time) bool {
	hasLeftFile := w.tail != nil && w.tail.Cursor.Generation != w.savedCursor.Generation
	hasNewOutages := !slices.Equal(w.savedOutages, w.outages.snapshot())
	return now.Sub(w.savedAt) > saveInterval || w.silences.mustSave || hasLeftFile || hasNewOutages
}

// readRest is the last read, after the collector has closed.
func (w *watcher) readRest(limit time.Duration) {
	w.observeOutages()
	w.silences.observe(w.Stats().Apps, false)
	err := w.groupNewRecords(limit)
	w.logReadError(err)
	if err == nil && !w.outages.mayHaveBacklog(time.Now()) { // a job may be too short for tick to get here
		w.heardUntil = time.Now()
	}
	w.judgeLoops(w.Stats().Apps)
	w.missed.endOfLog = errors.Is(err, context.DeadlineExceeded)
}

func canRecordsArrive(s collector.Stats) bool {
	s.Rejecting = "" // that concerns one run
	return s.Health() == nil && s.Role != collector.RoleStandby
}

func (w *watcher) logReadError(err error) {
	if err != nil && !errors.Is(err, context.DeadlineExceeded) && err.Error() != w.lastReadErr {
		w.lastReadErr = err.Error()
		w.Diagnostics.Warn("cannot read the log for alerts", "error", err)
	}
}

// groupNewRecords groups the committed records for at most the time limit. If that is not enough, it then looks ahead for errors.
func (w *watcher) groupNewRecords(limit time.Duration) error {
	if !w.findCommitted() {
		return nil
	}
	if w.explainer.isOn() {
		before := w.groupCounts()
		defer w.explainGroups(before)
	}
	w.readMarks()
	defer w.dropMutedAlerts()
	err := w.groupInOrder(limit)
	if err == nil {
		w.closeAhead()
		w.errorsRead = layout.Cursor{}
	} else if errors.Is(err, context.DeadlineExceeded) && w.Level < record.Error {
		w.groupErrorsAhead(max(limit, aheadBudget))
	}
	return err
}

// findCommitted updates w.committed, and loads the state the first time. It reports false if there is nothing to read yet.
func (w *watcher) findCommitted() bool {
	if w.handlerIndex < 0 {
		return false
	}
	h := w.Stats().Handlers[w.handlerIndex]
	if h.To.Generation == 0 {
		return false
	}
	if w.release == nil {
		if !w.claim() {
			return false
		}
		h = w.Stats().Handlers[w.handlerIndex] // the last holder of the locks may have read further
	}
	w.committed = layout.Cursor(h.To)
	if w.tail == nil {
		w.file = h.File
		w.load()
		w.Diagnostics.Debug("reading the log for alerts; no alert for records below the alert level", "file", w.file, "alert_level", w.Level.String())
	}
	return true
}

func (w *watcher) groupInOrder(limit time.Duration) error {
	ctx, cancel := awake.WithTimeout(context.Background(), limit)
	defer cancel()
	for {
		line, err := w.tail.Next(ctx, w.committed)
		if w.tail.MissedFiles > 0 {
			w.Diagnostics.Warn("log files were deleted before they were read for alerts", "files", w.tail.MissedFiles)
			w.missed.Files += w.tail.MissedFiles
			w.tail.MissedFiles = 0
		}
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
		if !w.wasReadAhead(line) {
			w.groupRecord(line)
		}
	}
}

// wasReadAhead reports whether groupErrorsAhead has counted the line that w.tail has just returned.
func (w *watcher) wasReadAhead(line []byte) bool {
	if w.errorsRead.Before(w.tail.Cursor) {
		return false
	}
	level, _ := jsonline.ScanLevel(line)
	return record.Level(level) >= record.Error
}

// groupErrorsAhead leaves it to w.tail to report what cannot be read.
func (w *watcher) groupErrorsAhead(limit time.Duration) {
	if w.errorsRead.Before(w.tail.Cursor) {
		w.closeAhead()
		w.errorsRead = w.tail.Cursor
	}
	if w.ahead == nil {
		w.ahead = follow.NewTail(filepath.Join(w.dir, w.file), record.Filter{Level: record.Error}, w.errorsRead)
	}
	ctx, cancel := awake.WithTimeout(context.Background(), limit)
	defer cancel()
	for range maxErrorsAhead {
		line, err := w.ahead.Next(ctx, w.committed)
		w.errorsRead = w.ahead.Cursor
		if err != nil {
			return
		}
		w.groupRecord(line)
	}
}

func (w *watcher) closeAhead() {
	if w.ahead != nil {
		w.ahead.Close()
		w.ahead = nil
	}
}

func (w *watcher) closeLog() {
	w.closeAhead()
	if w.tail != nil {
		w.tail.Close()
	}
	if w.release != nil {
		w.release()
	}
}
