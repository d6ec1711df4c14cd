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
)

// Grouping a warning costs more than writing it, so a retry loop outruns the alerter. No warning is skipped, since any may have a new
// cause. But while the alerter is behind, a second reader runs ahead and groups only the errors, which it finds at little cost.
const (
	aheadBudget    = 250 * time.Millisecond // per second
	maxErrorsAhead = 1000                   // per second; a flood of errors gets no more time than another
)

// catchUp is the step on the disk of each tick. After a panic in a record, the next call resumes behind that record.
func (a *Alerter) catchUp() {
	stats := a.Stats()
	canArrive := !a.isShared && canRecordsArrive(stats) && !a.outages.lasts()
	a.isListening = false
	a.silences.observe(stats.Apps, canArrive)
	err := a.groupNewRecords(readBudget)
	a.logReadError(err)
	a.isListening = canArrive && (err == nil || errors.Is(err, context.DeadlineExceeded))
	now := time.Now()
	isCaughtUp := err == nil && a.tail != nil
	if isCaughtUp && now.Sub(a.startedAt) >= backlogWait && !a.outages.mayHaveBacklog(now) {
		a.heardUntil = now
	}
	if now.Sub(a.savedAt) > saveInterval || a.silences.mustSave || !slices.Equal(a.savedOutages, a.outages.snapshot()) {
		a.save()
	}
}

func canRecordsArrive(s collector.Stats) bool {
	s.Rejecting = "" // that concerns one run
	return s.Health() == nil && s.Role != collector.RoleStandby
}

func (a *Alerter) logReadError(err error) {
	if err != nil && !errors.Is(err, context.DeadlineExceeded) && err.Error() != a.lastReadErr {
		a.lastReadErr = err.Error()
		a.Diagnostics.Warn("cannot read the log for alerts", "error", err)
	}
}

// groupNewRecords groups the committed records for at most the time limit. If that is not enough, it then looks ahead for errors.
func (a *Alerter) groupNewRecords(limit time.Duration) error {
	if !a.findCommitted() {
		return nil
	}
	if a.explainer.isOn() {
		before := a.groupCounts()
		defer a.explainGroups(before)
	}
	err := a.groupInOrder(limit)
	if err == nil {
		a.closeAhead()
		a.errorsRead = layout.Cursor{}
	} else if errors.Is(err, context.DeadlineExceeded) && a.Level < record.Error {
		a.groupErrorsAhead(max(limit, aheadBudget))
	}
	return err
}

// findCommitted updates a.committed, and loads the state the first time. It reports false if there is nothing to read yet.
func (a *Alerter) findCommitted() bool {
	if a.handlerIndex < 0 {
		return false
	}
	h := a.Stats().Handlers[a.handlerIndex]
	if h.To.Generation == 0 {
		return false
	}
	if a.release == nil {
		if !a.claim() {
			return false
		}
		h = a.Stats().Handlers[a.handlerIndex] // the last holder of the locks may have read further
	}
	a.committed = layout.Cursor(h.To)
	if a.tail == nil {
		a.file = h.File
		a.load()
		a.Diagnostics.Debug("reading the log for alerts; no alert for records below the alert level", "file", a.file, "alert_level", a.Level.String())
	}
	return true
}

func (a *Alerter) groupInOrder(limit time.Duration) error {
	ctx, cancel := awake.WithTimeout(context.Background(), limit)
	defer cancel()
	for {
		line, err := a.tail.Next(ctx, a.committed)
		if a.tail.MissedFiles > 0 {
			a.Diagnostics.Warn("log files were deleted before they were read for alerts", "files", a.tail.MissedFiles)
			a.missed.Files += a.tail.MissedFiles
			a.tail.MissedFiles = 0
		}
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
		if !a.wasReadAhead(line) {
			a.groupRecord(line)
		}
	}
}

// wasReadAhead reports whether groupErrorsAhead has counted the line that a.tail has just returned.
func (a *Alerter) wasReadAhead(line []byte) bool {
	if a.errorsRead.Before(a.tail.Cursor) {
		return false
	}
	level, _ := jsonline.ScanLevel(line)
	return record.Level(level) >= record.Error
}

// groupErrorsAhead leaves it to a.tail to report what cannot be read.
func (a *Alerter) groupErrorsAhead(limit time.Duration) {
	if a.errorsRead.Before(a.tail.Cursor) {
		a.closeAhead()
		a.errorsRead = a.tail.Cursor
	}
	if a.ahead == nil {
		a.ahead = follow.NewTail(filepath.Join(a.dir, a.file), record.Filter{Level: record.Error}, a.errorsRead)
	}
	ctx, cancel := awake.WithTimeout(context.Background(), limit)
	defer cancel()
	for range maxErrorsAhead {
		line, err := a.ahead.Next(ctx, a.committed)
		a.errorsRead = a.ahead.Cursor
		if err != nil {
			return
		}
		a.groupRecord(line)
	}
}

func (a *Alerter) closeAhead() {
	if a.ahead != nil {
		a.ahead.Close()
		a.ahead = nil
	}
}
