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
func (a *Alerter) claim() bool {
	releaseTarget, ok := tryLock(a.targetPath(".lock"), strings.Join(a.sharedSettings(), " "))
	if !ok {
		a.startedLate = true
		a.compareWithHolder()
		return false
	}
	releaseState, ok := tryLock(layout.StatePath(a.dir, layout.AlertsLockFile), "")
	a.isGuest = !ok
	a.release = func() {
		releaseState()
		releaseTarget()
	}
	return true
}

// sharedSettings returns the settings of a target's holder that decide which records of other jobs alert.
func (a *Alerter) sharedSettings() []string {
	return []string{"LOGBRAID_ALERT_LEVEL=" + a.Level.String(), fmt.Sprint("LOGBRAID_ALERT_CAUSES=", a.AlertOnNewCauses)}
}

// compareWithHolder reports once that another process serves the target, with a warning if that has other settings.
func (a *Alerter) compareWithHolder() {
	text, _ := filesystem.ReadFile(a.targetPath(".lock"))
	if a.knowsHolder || len(text) == 0 {
		return
	}
	a.knowsHolder = true
	a.Diagnostics.Debug("no alert from this job for now", "reason", "another job with the same target sends the alerts of the log directory")
	others := slices.DeleteFunc(strings.Fields(string(text)), func(s string) bool { return slices.Contains(a.sharedSettings(), s) })
	if len(others) > 0 {
		a.Diagnostics.Warn("another job sends the alerts of the log directory, and has other settings; they apply to this job while it runs",
			"settings", strings.Join(others, ","))
	}
}

// targetPath returns the path of one of the target's files. The target may be a secret.
func (a *Alerter) targetPath(extension string) string {
	hash := sha256.Sum256([]byte(strings.TrimSpace(a.Target)))
	return layout.StatePath(a.dir, fmt.Sprintf("alerts-%x%s", hash[:6], extension))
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

// serveOthers is called after the locks are released. A job with the same target that has ended since the last read has found them
// held, and has left its records to this process.
func (a *Alerter) serveOthers() {
	if end, _ := layout.ReadCommittedCursor(a.dir, a.file); a.committed.Before(end) {
		cfg := a.Config
		cfg.Dir, cfg.Stats, cfg.LastOutage, cfg.LogRecord = a.dir, nil, nil, nil
		next := newAlerter(cfg, a.send)
		next.from = a.committed
		next.flush()
	}
}
