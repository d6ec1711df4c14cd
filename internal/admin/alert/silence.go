package alert

import (
	"fmt"
	"log/slog"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/base/statefile"
)

// Silence is judged by the collector's counts of records, which cover all levels and all files. Only the time in which records can
// arrive counts: not an outage, a stopped collector or a pause of this process.

const (
	// silenceFile is apart from alerts.json, since it always belongs to the collector's process, and not to a job that shares its log.
	silenceFile    = "alerts-silence.json"
	silenceVersion = 1

	// maxTickGap is more than a tick takes, even with a send. A longer gap is a pause of this process.
	maxTickGap = 30 * time.Second
)

// A silence is what is kept of one watched app.
type silence struct {
	Lasted   time.Duration `json:"lasted"`
	LastSeen time.Time     `json:"last_seen,omitzero"`
	Told     bool          `json:"told,omitempty"`  // the silence has alerted
	Due      bool          `json:"due,omitempty"`   // it has yet to alert
	Ended    time.Duration `json:"ended,omitempty"` // the length of a silence whose end has yet to alert

	records uint64 // of the app, since the collector's start
}

type silenceState struct {
	Version int                 `json:"version"`
	Apps    map[string]*silence `json:"apps"`
}

// A silenceWatch notices the apps that log nothing. Without limits it does nothing.
type silenceWatch struct {
	limits map[string]time.Duration
	path   string
	log    *slog.Logger

	apps       map[string]*silence
	observedAt time.Time
	listening  time.Duration // for how long records could arrive without a break
	mustSave   bool          // a kill would leave a file that causes a false alert
}

// load forgets the apps without a limit, so that their silence counts from zero when they get a limit again.
func (w *silenceWatch) load() {
	if len(w.limits) == 0 {
		_ = os.Remove(w.path) // there rarely is one
		return
	}
	var saved silenceState
	if _, err := statefile.Load(w.path, silenceVersion, &saved); err != nil {
		w.log.Warn("cannot read how long the apps have been silent; counting from now", "error", err)
		saved.Apps = nil
	}
	w.apps = map[string]*silence{}
	for app := range w.limits {
		w.apps[app] = saved.Apps[app]
		if w.apps[app] == nil {
			w.apps[app] = &silence{}
		}
	}
}

func (w *silenceWatch) save() {
	w.mustSave = false
	if len(w.apps) == 0 {
		return
	}
	if err := statefile.SaveJSON(w.path, silenceState{silenceVersion, w.apps}, statefile.ModePrivate); err != nil {
		w.log.Warn("cannot save how long the apps have been silent", "error", err)
	}
}

// observe takes collector.Stats.Apps.
func (w *silenceWatch) observe(counts map[string]map[string]uint64, canArrive bool) {
	now := time.Now()
	elapsed := now.Sub(w.observedAt)
	w.observedAt = now
	if !canArrive || elapsed > maxTickGap {
		elapsed = 0
		w.listening = 0
	}
	w.listening += elapsed
	for app, s := range w.apps {
		s.Lasted += elapsed
		records := sumOfLevels(counts[app])
		limit := w.limits[app]
		hadTimeForBacklog := w.listening >= min(backlogWait, limit/4)
		if records != s.records {
			w.mustSave = w.mustSave || s.Lasted > min(saveInterval, limit/4)
			s.end(records, now)
		} else if s.Lasted >= limit && hadTimeForBacklog && !s.Told {
			s.Due = true
		}
	}
}

func sumOfLevels(byLevel map[string]uint64) (records uint64) {
	for _, n := range byLevel {
		records += n
	}
	return records
}

func (s *silence) end(records uint64, now time.Time) {
	if s.Ended == 0 && (s.Due || s.Told) {
		s.Ended = s.Lasted
	}
	s.records = records
	s.Lasted = 0
	s.LastSeen = now
}

// dueLines returns a line for each silence that has begun or ended.
func (w *silenceWatch) dueLines() (lines []line) {
	for _, app := range slices.Sorted(maps.Keys(w.apps)) {
		s := w.apps[app]
		l := line{key: "silence of " + app, text: formatApp(app) + ": "}
		switch {
		case s.Ended > 0:
			l.text += "logs again after a silence of " + formatDuration(s.Ended)
			l.markSent = func() { s.Due, s.Told, s.Ended = false, false, 0 }
		case s.Due:
			l.text += fmt.Sprintf("silent for %s; %s", formatDuration(s.Lasted), s.describeLastRecord())
			l.markSent = func() { s.Due, s.Told = false, true }
		default:
			continue
		}
		lines = append(lines, l)
	}
	return lines
}

func (s *silence) describeLastRecord() string {
	if s.LastSeen.IsZero() {
		return "no record has arrived since LOGBRAID_ALERT_SILENCE names it"
	}
	return "its last record arrived at " + formatTime(s.LastSeen)
}
