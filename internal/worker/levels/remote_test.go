package levels

import (
	"log/slog"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// Level changes from two collectors apply together, each until it expires or an empty list ends all.
func TestLevelChangesOfTwoCollectorsCombine(t *testing.T) {
	r := &Remote{Levels: new(Set), IsClosed: func() bool { return false }, Applied: func() {}, Log: func(string, ...slog.Attr) {}}
	now := time.Now()
	one, other := wire.LevelChange{ID: "1", Levels: "a=debug", SecondsLeft: 1000}, wire.LevelChange{ID: "2", Levels: "b=debug", SecondsLeft: 1000}
	holds := func(wantA, wantB bool) {
		t.Helper()
		if a, b := new(Cache).Enabled(r.Levels, "a", record.Debug), new(Cache).Enabled(r.Levels, "b", record.Debug); a != wantA || b != wantB {
			t.Errorf("debug is on for a: %t, for b: %t; want %v and %v", a, b, wantA, wantB)
		}
	}
	for range 2 {
		r.Apply([]wire.LevelChange{one}, now)
		r.Apply([]wire.LevelChange{other}, now)
		holds(true, true)
	}
	r.Apply([]wire.LevelChange{one}, now.Add(-2000*time.Second))
	r.expire()
	holds(false, true)
	r.Apply([]wire.LevelChange{one, {ID: other.ID}}, now) // the other was reset while this worker was disconnected
	holds(true, false)
	r.Apply([]wire.LevelChange{}, now)
	holds(false, false)
}
