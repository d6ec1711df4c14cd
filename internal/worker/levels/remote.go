package levels

import (
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/codec/units"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// Remote holds the temporary overrides that "logbraid level" has set. They expire even if the server is gone by then.
// It is safe for concurrent use, once its exported fields are set.
type Remote struct {
	Levels   *Set
	Identity record.Identity
	IsClosed func() bool                          // a closed run takes no more changes
	Applied  func()                               // is called after each change of Levels
	Log      func(msg string, attrs ...slog.Attr) // logs a change

	mu     sync.Mutex
	active []remoteChange
	expiry *time.Timer
	watch  func(map[string]record.Level) (note string)
}

// Watch calls watch with the current levels, now and after each change, one call at a time. Its note goes into the record of the
// change.
func (r *Remote) Watch(watch func(map[string]record.Level) (note string)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.watch = watch
	watch(r.Levels.Table().ByLogger)
}

type remoteChange struct {
	wire.LevelChange
	levels  map[string]record.Level
	expires time.Time
}

// Apply adds the changes that match this worker to those in effect. An empty list ends all of them.
func (r *Remote) Apply(changes []wire.LevelChange, now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	id := r.Identity
	var active []remoteChange
	if len(changes) > 0 {
		active = slices.Clone(r.active)
	}
	for _, c := range changes {
		if c.SecondsLeft <= 0 {
			active = slices.DeleteFunc(active, func(old remoteChange) bool { return old.ID == c.ID })
			continue
		}
		levels, err := units.ParseLevels(c.Levels)
		if err != nil || !(record.Filter{Apps: c.Apps, Workers: c.Workers}).MatchIdentity(id.App, id.Worker) {
			continue
		}
		i := slices.IndexFunc(active, func(old remoteChange) bool { return old.ID == c.ID })
		if i < 0 {
			i = len(active)
			active = append(active, remoteChange{})
		}
		active[i] = remoteChange{c, levels, now.Add(time.Duration(c.SecondsLeft * float64(time.Second)))}
	}
	r.replaceLocked(active, now)
}

// expire removes the overrides whose time is up.
func (r *Remote) expire() {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	r.replaceLocked(slices.DeleteFunc(slices.Clone(r.active), func(c remoteChange) bool { return !c.expires.After(now) }), now)
}

func (r *Remote) replaceLocked(active []remoteChange, now time.Time) {
	if r.IsClosed() {
		return
	}
	before := r.active
	r.active = active
	if r.expiry != nil {
		r.expiry.Stop()
	}
	if len(active) > 0 {
		first := slices.MinFunc(active, func(a, b remoteChange) int { return a.expires.Compare(b.expires) })
		r.expiry = time.AfterFunc(first.expires.Sub(now), r.expire)
	}
	begun := changesNotIn(active, before, func(a, b remoteChange) bool { return a.ID == b.ID && a.Levels == b.Levels })
	ended := changesNotIn(before, active, func(a, b remoteChange) bool { return a.ID == b.ID })
	if len(begun)+len(ended) == 0 {
		return
	}
	overrides := make([]map[string]record.Level, len(active))
	for i, c := range active {
		overrides[i] = c.levels
	}
	r.Levels.setOverrides(overrides)
	r.Applied()
	var note slog.Attr
	if r.watch != nil {
		if text := r.watch(r.Levels.Table().ByLogger); text != "" {
			note = slog.String("note", text)
		}
	}
	for _, c := range begun {
		duration := slog.Duration("for", c.expires.Sub(now).Round(time.Second))
		r.Log("level changed", slog.String("change", c.ID), slog.String("levels", c.Levels), duration, note)
	}
	for _, c := range ended {
		r.Log("level changed back", slog.String("change", c.ID), slog.String("levels", c.Levels))
	}
}

// changesNotIn returns those of list that are not in other.
func changesNotIn(list, other []remoteChange, same func(a, b remoteChange) bool) (found []remoteChange) {
	for _, c := range list {
		if !slices.ContainsFunc(other, func(o remoteChange) bool { return same(o, c) }) {
			found = append(found, c)
		}
	}
	return found
}
