package publisher

import (
	"encoding/json"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/codec/units"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// remoteLevels are temporary level overrides set with "logbraid level". They expire even if the server is gone by then.
// Each change is logged.
type remoteLevels struct {
	p *Publisher

	mu         sync.Mutex
	subscribed *nats.Conn // the connection that has the subscription
	inForce    []remoteChange
	expiry     *time.Timer
	sharers    []*Publisher         // whose front ends log through p
	watch      func() (note string) // is called after each change; the note goes into the record of the change
}

type remoteChange struct {
	wire.LevelChange
	levels map[string]record.Level
	end    time.Time
}

// listen subscribes to level changes. The subscription survives a reconnect, but not a permanently closed connection.
func (r *remoteLevels) listen(nc *nats.Conn) {
	r.mu.Lock()
	known := r.subscribed == nc
	r.subscribed = nc
	r.mu.Unlock()
	if known {
		return
	}
	// If it is not permitted, the connection logs the error.
	_, _ = nc.Subscribe(wire.LevelsSubject(r.p.cfg.Prefix), func(m *nats.Msg) {
		var changes []wire.LevelChange
		if call, ok := wire.ParseRollCall(m.Data); ok {
			if call.Tasks.Valid() {
				r.p.prepareAnswer(call.Tasks)
			}
			r.p.fleet.noteRollCall(call, time.Now())
			r.p.appended()
		} else if json.Unmarshal(m.Data, &changes) == nil {
			r.apply(changes, time.Now())
		}
	})
}

// apply adds the changes that match this worker to those in effect. An empty list ends all of them.
func (r *remoteLevels) apply(changes []wire.LevelChange, now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	id := r.p.id
	var inForce []remoteChange
	if len(changes) > 0 {
		inForce = slices.Clone(r.inForce)
	}
	for _, c := range changes {
		if c.Seconds <= 0 {
			inForce = slices.DeleteFunc(inForce, func(old remoteChange) bool { return old.ID == c.ID })
			continue
		}
		levels, err := units.ParseLevels(c.Levels)
		if err != nil || !(record.Filter{Apps: c.Apps, Workers: c.Workers}).MatchIdentity(id.App, id.Worker) {
			continue
		}
		i := slices.IndexFunc(inForce, func(old remoteChange) bool { return old.ID == c.ID })
		if i < 0 {
			i = len(inForce)
			inForce = append(inForce, remoteChange{})
		}
		inForce[i] = remoteChange{c, levels, now.Add(time.Duration(c.Seconds * float64(time.Second)))}
	}
	r.replaceLocked(inForce, now)
}

// expire removes the overrides whose time is up.
func (r *remoteLevels) expire() {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	r.replaceLocked(slices.DeleteFunc(slices.Clone(r.inForce), func(c remoteChange) bool { return !c.end.After(now) }), now)
}

func (r *remoteLevels) replaceLocked(inForce []remoteChange, now time.Time) {
	if r.p.closed.Load() {
		return
	}
	before := r.inForce
	r.inForce = inForce
	if r.expiry != nil {
		r.expiry.Stop()
	}
	if len(inForce) > 0 {
		first := slices.MinFunc(inForce, func(a, b remoteChange) int { return a.end.Compare(b.end) })
		r.expiry = time.AfterFunc(first.end.Sub(now), r.expire)
	}
	begun, ended := missing(inForce, before), missing(before, inForce)
	if len(begun)+len(ended) == 0 {
		return
	}
	r.pushOverridesLocked(r.p)
	for _, p := range r.sharers {
		r.pushOverridesLocked(p)
	}
	var note slog.Attr
	if r.watch != nil {
		if text := r.watch(); text != "" {
			note = slog.String("note", text)
		}
	}
	for _, c := range begun {
		r.logChange("level changed", c, slog.Duration("for", c.end.Sub(now).Round(time.Second)), note)
	}
	for _, c := range ended {
		r.logChange("level changed back", c)
	}
}

// logChange logs a change, whatever the levels are now. It belongs to this run and starts no other.
func (r *remoteLevels) logChange(msg string, c remoteChange, more ...slog.Attr) {
	line := encode.GetLine()
	line.Start(time.Now(), record.Warn, wire.OwnLogger, msg)
	line.Prefix(r.p.fields)
	line.Str("change", c.ID)
	line.Str("levels", c.Levels)
	line.Attrs(more)
	if r.p.cfg.ReplaceAttr != nil {
		line = replacer(r.p.cfg.ReplaceAttr).record(line)
	}
	r.p.store(record.Warn, line.Finish(r.p.maxLine), relayed)
	line.Free()
}

// share applies the changes to p's front ends as well, from now on.
func (r *remoteLevels) share(p *Publisher) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sharers = append(r.sharers, p)
	r.pushOverridesLocked(p)
}

func (r *remoteLevels) pushOverridesLocked(p *Publisher) {
	overrides := make([]map[string]record.Level, len(r.inForce))
	for i, c := range r.inForce {
		overrides[i] = c.levels
	}
	p.levels.setOverrides(overrides)
	p.logrus.follow()
}

// missing returns those of list that are not in other.
func missing(list, other []remoteChange) (found []remoteChange) {
	for _, c := range list {
		if !slices.ContainsFunc(other, func(o remoteChange) bool { return o.ID == c.ID }) {
			found = append(found, c)
		}
	}
	return found
}
