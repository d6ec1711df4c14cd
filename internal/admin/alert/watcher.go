package alert

import (
	"cmp"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/admin/marks"
	"github.com/logbraid/logbraid/internal/base/diagnostics"
	"github.com/logbraid/logbraid/internal/base/machine"
	"github.com/logbraid/logbraid/internal/codec/outcome"
	"github.com/logbraid/logbraid/internal/query/follow"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/record"
)

// A watcher reads the log, decides which alerts are due, and saves that. It sends nothing. Only its outages and incidents are
// safe for concurrent use.
type watcher struct {
	Config
	origin
	startedAt time.Time
	isShared  bool // the collector is in another process
	outages   outageList
	incidents atomic.Pointer[[]collector.Incident]

	// Sharing the directory.
	release     func() // releases the locks; nil until they are held
	isGuest     bool   // another process has alerts.json
	startedLate bool   // another process may have read beyond from
	knowsHolder bool   // the settings of the process that serves the target have been compared

	// Reading the log.
	handlerIndex int           // index of the handler whose file is read; -1 if there is none
	file         string        // that file, relative to dir
	tail         *follow.Tail  // reads file; nil until the log exists and the locks are held
	ahead        *follow.Tail  // reads the errors of file while tail is behind; otherwise nil
	errorsRead   layout.Cursor // up to where the errors have been counted, if that is beyond tail
	isListening  bool          // records could arrive and be read at the last tick
	from         layout.Cursor // where this process has found the log
	committed    layout.Cursor // its end at the last read
	heardUntil   time.Time     // when all records had last arrived and been read
	lastReadErr  string        // the last read error, so that repeats are not logged

	// What was read, and which of it has alerted.
	groups       *groups.Set           // a group is Reported once it has alerted
	commands     commandsByGroup       // a group alerts once for each of its commands
	commandCache map[string]jobCommand // results of commandOf, by job and app
	legacyGroups []groups.Group        // formed by older rules; a new group that resembles one does not alert
	rates        map[string]*rates     // by the group's Key
	deaths       map[string]deaths     // by app
	loops        map[string]*crashLoop // by the app that has died, also if the collector has logged that
	mentions     map[string]*mention   // by the group's Key
	marks        *marks.Watcher
	recentDeaths outcome.RecentDeaths // so that several reports of a death count once
	silences     silenceWatch
	missed       missedRecords
	explainer    explainer
	attempts     map[string]int // by line.key: the sends that have begun and not ended
	savedAt      time.Time      // when the state file was last written
	savedOutages []outage       // what it has of outages
	savedCursor  layout.Cursor  // and of the place in the log
}

func newWatcher(cfg Config) *watcher {
	isShared := cfg.Stats == nil
	if isShared {
		cfg.Stats = statsOfDir(cfg.Dir)
	}
	if cfg.LastOutage == nil {
		cfg.LastOutage = func() *layout.Outage { return nil }
	}
	if cfg.LogRecord == nil {
		cfg.LogRecord = func(record.Level, string, ...any) {}
	}
	cfg.Level = cmp.Or(cfg.Level, record.Warn)
	if cfg.Diagnostics == nil { // alerts must not fail silently: the user relies on them instead of watching the log
		cfg.Diagnostics = diagnostics.Logfmt(os.Stderr, slog.LevelInfo)
	}
	stats := cfg.Stats()
	w := &watcher{
		Config:       cfg,
		origin:       origin{host: machine.HostName(), dir: stats.Dir, pageURL: cfg.PageURL},
		startedAt:    time.Now(),
		isShared:     isShared,
		startedLate:  isShared,
		explainer:    explainer{log: cfg.Diagnostics},
		attempts:     map[string]int{},
		rates:        map[string]*rates{},
		deaths:       map[string]deaths{},
		loops:        map[string]*crashLoop{},
		mentions:     map[string]*mention{},
		marks:        marks.NewWatcher(stats.Dir),
		groups:       groups.NewSet(cfg.Level),
		commands:     commandsByGroup{},
		commandCache: map[string]jobCommand{},
	}
	if !isShared {
		w.silences = silenceWatch{limits: cfg.Silence, path: layout.StatePath(w.dir, silenceFile), log: cfg.Diagnostics}
		w.silences.load()
	}
	w.groups.TrackCauses = cfg.AlertOnNewCauses
	w.groups.SeparateErrors = true
	w.groups.BriefExamples = true
	w.groups.Clock = time.Now
	var urls []string
	for _, h := range stats.Handlers {
		urls = append(urls, h.Name)
	}
	var complete bool
	w.handlerIndex, complete = sourceHandlerIndex(urls, cfg.Level)
	if w.handlerIndex >= 0 {
		w.from = layout.Cursor(stats.Handlers[w.handlerIndex].From)
	}
	if !complete {
		fields := []any{"add", "json://" + filepath.ToSlash(w.dir) + "/errors.jsonl?level=" + cfg.Level.String()}
		if w.handlerIndex >= 0 {
			fields = append(fields, "reading", urls[w.handlerIndex])
		}
		w.Diagnostics.Warn("some alerts can never fire: no JSON file gets all records at the alert level", fields...)
	}
	return w
}

func (w *watcher) observeOutages() { w.outages.observe(w.LastOutage) }

// allGroups saves the sorting of Set.All.
func (w *watcher) allGroups() []*groups.Group { return slices.Concat(w.groups.ByKind()...) }

// groupByKey returns nil if the group was evicted or merged.
func (w *watcher) groupByKey(key string) *groups.Group {
	for _, g := range w.allGroups() {
		if g.Key() == key {
			return g
		}
	}
	return nil
}
