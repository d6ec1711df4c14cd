package collector

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/codec/units"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// A LevelChange temporarily sets the log levels of running workers.
type LevelChange struct {
	ID      string        `json:"id"`     // appears in the workers' "level changed" records; "" generates one
	Levels  string        `json:"levels"` // as in LOGBRAID_LEVELS: etl.load=debug; "reset" ends all changes
	For     time.Duration `json:"for"`
	Apps    []string      `json:"apps"` // patterns, as in [record.Filter]; empty: all
	Workers []string      `json:"workers"`
}

// resetLevels is the value of [LevelChange.Levels] that ends all changes.
const resetLevels = "reset"

// Validate returns an error if the change is invalid.
func (change LevelChange) Validate() error {
	if change.Levels == resetLevels {
		if len(change.Apps)+len(change.Workers) > 0 {
			return errors.New("change levels: reset ends all changes, so it takes no apps or workers")
		}
		return nil
	}
	levels, err := units.ParseLevels(change.Levels)
	if len(levels) == 0 && err == nil {
		err = errors.New("no level given, such as etl.load=debug")
	}
	for _, pattern := range slices.Concat(change.Apps, change.Workers) {
		_, patternErr := units.ParsePatterns(pattern)
		err = errors.Join(err, patternErr)
	}
	if change.For <= 0 || change.For > 24*time.Hour {
		err = errors.Join(err, errors.New("the duration must be more than 0 and at most 24 hours"))
	}
	if err != nil {
		return fmt.Errorf("change levels: %w", err)
	}
	return nil
}

// republishEvery is how often the active changes are published again, for workers that connect later.
const republishEvery = time.Second

// levelChanges are in force as long as the collector runs, and at the workers until their time is over.
type levelChanges struct {
	conn    *nats.Conn
	subject string

	mu             sync.Mutex
	active         []levelChange
	republishTimer *time.Timer // nil: nothing is in force
}

type levelChange struct {
	wire.LevelChange
	expiresAt time.Time
	cancelled bool // by a reset; it is published with 0 seconds left
}

// ChangeLevels applies a change to the matching workers within a second. They return to their previous levels when it expires.
// Each worker logs a record "level changed", with the returned id in its field "change".
//
// A nil error does not mean that a worker has received the change. After Close none does, and only "reset" fails for that.
func (c *Collector) ChangeLevels(change LevelChange) (id string, err error) {
	if err := change.Validate(); err != nil {
		return "", err
	}
	if change.Levels == resetLevels {
		return "", c.levels.reset()
	}
	change.ID = cmp.Or(change.ID, wire.NewRunID())
	c.levels.add(change)
	return change.ID, nil
}

func (l *levelChanges) add(change LevelChange) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.active = append(l.active, levelChange{
		LevelChange: wire.LevelChange{ID: change.ID, Levels: change.Levels, Apps: change.Apps, Workers: change.Workers},
		expiresAt:   time.Now().Add(change.For),
	})
	l.publishLocked()
}

// reset ends all changes, including those of other collectors: that is what an empty list means to a worker.
// A worker that is disconnected now misses that list, so each change of ours is repeated as cancelled until it expires.
func (l *levelChanges) reset() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := range l.active {
		l.active[i].cancelled = true
	}
	return l.conn.Publish(l.subject, []byte("[]"))
}

// republish drops the changes that have expired, and publishes the rest again.
func (l *levelChanges) republish() {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	l.active = slices.DeleteFunc(l.active, func(c levelChange) bool { return !c.expiresAt.After(now) })
	if len(l.active) > 0 { // workers know when a change is over; an empty list would end other collectors' too
		l.publishLocked()
	}
}

// publishLocked publishes the active changes, of which there must be at least one, and schedules their repetition.
func (l *levelChanges) publishLocked() {
	now := time.Now()
	changes := make([]wire.LevelChange, len(l.active))
	for i, c := range l.active {
		changes[i] = c.LevelChange
		if !c.cancelled {
			changes[i].SecondsLeft = c.expiresAt.Sub(now).Seconds()
		}
	}
	text, err := json.Marshal(changes)
	if err == nil {
		_ = l.conn.Publish(l.subject, text) // a closed connection ends the repetition below
	}
	if l.republishTimer != nil {
		l.republishTimer.Stop()
	}
	if !l.conn.IsClosed() {
		l.republishTimer = time.AfterFunc(republishEvery, l.republish)
	}
}
