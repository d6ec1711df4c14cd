package alert

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"net/url"
	"os"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/collector"
)

// Jobs that share a directory each have an Alerter, which reads the whole log. Two locks keep them from alerting twice:
//
//   - Only the holder of a target's lock sends to that target. The others wait, and then resume from its state.
//   - Only the holder of the state's lock writes alerts.json. An Alerter with another target is then a guest, and has a state file
//     that is named after its target.

// claim takes the locks. It reports false while another process serves the target.
func (w *watcher) claim() bool {
	releaseTarget, ok := tryLock(w.targetPath(".lock"), strings.Join(w.sharedSettings(), " "))
	if !ok {
		w.startedLate = true
		w.compareWithHolder()
		return false
	}
	releaseState, ok := tryLock(layout.StatePath(w.dir, layout.AlertsLockFile), "")
	w.isGuest = !ok
	w.release = func() {
		releaseState()
		releaseTarget()
	}
	return true
}

// sharedSettings returns the settings of a target's holder that decide which records of other jobs alert.
func (w *watcher) sharedSettings() []string {
	return []string{"LOGBRAID_ALERT_LEVEL=" + w.Level.String(), fmt.Sprint("LOGBRAID_ALERT_CAUSES=", w.AlertOnNewCauses)}
}

// compareWithHolder reports once that another process serves the target, with a warning if that has other settings.
func (w *watcher) compareWithHolder() {
	text, _ := filesystem.ReadFile(w.targetPath(".lock"))
	if w.knowsHolder || len(text) == 0 {
		return
	}
	w.knowsHolder = true
	w.Diagnostics.Debug("no alert from this job for now", "reason", "another job with the same target sends the alerts of the log directory")
	others := slices.DeleteFunc(strings.Fields(string(text)), func(s string) bool { return slices.Contains(w.sharedSettings(), s) })
	if len(others) > 0 {
		w.Diagnostics.Warn("another job sends the alerts of the log directory, and has other settings; they apply to this job while it runs",
			"settings", strings.Join(others, ","))
	}
}

// targetPath returns the path of one of the target's files. The target may be a secret.
func (w *watcher) targetPath(extension string) string {
	hash := sha256.Sum256([]byte(strings.TrimSpace(w.Target)))
	return layout.StatePath(w.dir, fmt.Sprintf("alerts-%x%s", hash[:6], extension))
}

// tryLock locks a file that exists only while it is locked, and writes a note for other processes into it. If locking fails, ok is true:
// a repeated alert is better than none.
func tryLock(path, note string) (release func(), ok bool) {
	f, err := filesystem.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return func() {}, true
	}
	locked, err := filesystem.PlainLock.Try(f, true)
	opened, _ := f.Stat()
	named, _ := os.Stat(path) // the last holder may have removed it since
	if err == nil && (!locked || !os.SameFile(opened, named)) {
		f.Close()
		return func() {}, false
	}
	_ = f.Truncate(0) // a killed holder has left its own note
	_, _ = f.WriteString(note)
	return func() {
		_ = os.Remove(path)
		_ = filesystem.PlainLock.Unlock(f)
		f.Close()
	}, true
}

// statsOfDir stands in for the stats of a collector in another process. It begins at the end of what is committed now.
func statsOfDir(dir string) func() collector.Stats {
	log, _ := reader.Locate(dir) // fails while the directory's first master is starting
	file := cmp.Or(log.Handler.Path, layout.DefaultLog)
	name := "json://" + file + "?" + url.PathEscape(log.Handler.Filter)
	from, _ := layout.ReadCommittedCursor(dir, file)
	return func() collector.Stats {
		to, _ := layout.ReadCommittedCursor(dir, file) // after an error it is zero, and nothing is read
		handler := collector.HandlerStats{Name: name, File: file, From: collector.Place(from), To: collector.Place(to)}
		return collector.Stats{Dir: dir, Handlers: []collector.HandlerStats{handler}}
	}
}

// successor is called after the locks are released. A job with the same target that has ended since the last read has found them
// held, and has left its records to this process. successor returns a watcher of those records, or nil if there are none.
func (w *watcher) successor() *watcher {
	if w.tail == nil {
		return nil
	}
	if end, _ := layout.ReadCommittedCursor(w.dir, w.file); !w.committed.Before(end) {
		return nil
	}
	cfg := w.Config
	cfg.Dir, cfg.Stats, cfg.LastOutage, cfg.LogRecord = w.dir, nil, nil, nil
	next := newWatcher(cfg)
	next.from = w.committed
	return next
}
