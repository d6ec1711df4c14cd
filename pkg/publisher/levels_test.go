package publisher

import (
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/codec/units"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func mustLevels(t testing.TB, list string) *levelSet {
	t.Helper()
	spec, err := units.ParseLevels(list)
	testutil.Must(t, err)
	s := new(levelSet)
	s.set(spec)
	return s
}

func TestLevelsAreInheritedByDottedName(t *testing.T) {
	s := mustLevels(t, "warn, etl=info ,etl.load=debug,a.b.c=error")
	for _, tt := range []struct {
		name  string
		level record.Level
	}{
		{"", record.Warn},
		{"x", record.Warn},
		{"etl", record.Info},
		{"etl.store", record.Info},
		{"etl.load", record.Debug},
		{"etl.load.csv.rows", record.Debug},
		{"etl.loader", record.Info},
		{"etlx", record.Warn},
		{"a", record.Warn},
		{"a.b", record.Warn},
		{"a.b.c", record.Error},
		{"a.b.c.", record.Error},
		{".", record.Warn},
	} {
		if got, given := s.table().lookup(tt.name); got != tt.level || !given {
			t.Errorf("level of %q = %v, %v; want %v, true", tt.name, got, given, tt.level)
		}
	}
}

func TestDefaultLevelDoesNotFilterOtherLibraries(t *testing.T) {
	s := mustLevels(t, "")
	if (&levelCache{}).enabled(s, "x", record.Debug) || !(&levelCache{}).enabled(s, "x", record.Info) {
		t.Error("the default level is not info")
	}
	if !s.allows("x", record.Trace) {
		t.Error("nobody set a level, and a record that another library let through is held back")
	}
	s.set(map[string]record.Level{"x": record.Warn})
	if s.allows("x.y", record.Info) || !s.allows("z", record.Info) {
		t.Error("a level that was set for x does not apply to x, or applies to z")
	}
	s.set(map[string]record.Level{"": record.Error})
	if s.allows("z", record.Warn) {
		t.Error("a level that was set for all does not apply")
	}
	s.set(map[string]record.Level{"": 0})
	if !s.allows("z", record.Trace) || (&levelCache{}).enabled(s, "z", record.Debug) {
		t.Error("taking the root's level away does not bring the default back")
	}
}

func TestLevelsChangeAtRunTime(t *testing.T) {
	s := mustLevels(t, "info")
	var c levelCache
	if c.enabled(s, "etl.load", record.Debug) {
		t.Fatal("debug is on for etl.load, want it off")
	}
	s.set(map[string]record.Level{"etl": record.Debug})
	if !c.enabled(s, "etl.load", record.Debug) {
		t.Error("a logger does not notice that its parent's level changed")
	}
	s.set(map[string]record.Level{"etl.load": record.Warn})
	if c.enabled(s, "etl.load", record.Info) {
		t.Error("a logger does not notice that its own level changed")
	}
	s.set(map[string]record.Level{"etl.load": 0})
	if !c.enabled(s, "etl.load", record.Debug) {
		t.Error("a logger without a level of its own does not inherit again")
	}
}

func TestParseLevelsReportsAllErrors(t *testing.T) {
	_, err := units.ParseLevels("loud,info,debug,etl=,etl..load=debug,*=info,etl.*=debug,a=info,a=warn,=info")
	if err == nil {
		t.Fatal("got no error, want one")
	}
	for _, want := range []string{
		`"loud"`, `"debug": the level of all loggers is given twice`, `"etl=": "" is not a level`,
		`"etl..load" is not a logger's name`, `"*=info": write the default level without a name`,
		`write "etl=debug"`, `the level of a is given twice`, `"=info": "" is not a logger's name`,
	} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("want %s in the error, got:\n%v", want, err)
		}
	}
}

func TestLevelLookupDoesNotAllocate(t *testing.T) {
	s := mustLevels(t, "info,etl.load=debug")
	var c levelCache
	if n := testing.AllocsPerRun(100, func() {
		c.enabled(s, "etl.load", record.Debug)
		s.allows("etl.load.csv", record.Debug)
	}); n != 0 {
		t.Errorf("a lookup allocates %v times, want 0", n)
	}
}

func TestLevelsUnderConcurrentChange(t *testing.T) {
	s := mustLevels(t, "info")
	var wg sync.WaitGroup
	for range 4 {
		wg.Go(func() {
			var c levelCache
			for range 2000 {
				c.enabled(s, "a.b.c", record.Debug)
				(&levelCache{}).enabled(s, "a.b.d", record.Debug)
			}
		})
	}
	wg.Go(func() {
		for i := range 500 {
			s.set(map[string]record.Level{"a.b": record.Trace + record.Level(i%5)})
		}
		s.set(map[string]record.Level{"a.b": record.Debug})
	})
	wg.Wait()
	var c levelCache
	if !c.enabled(s, "a.b.c", record.Debug) || !(&levelCache{}).enabled(s, "a.b.d", record.Debug) {
		t.Error("the last change is not in force")
	}
}

func BenchmarkEnabled(b *testing.B) {
	s := mustLevels(b, "info,etl.load=debug")
	b.Run("cached in the logger", func(b *testing.B) {
		var c levelCache
		for b.Loop() {
			c.enabled(s, "etl.load.csv", record.Trace)
		}
	})
	b.Run("by name", func(b *testing.B) {
		for b.Loop() {
			(&levelCache{}).enabled(s, "etl.load.csv", record.Trace)
		}
	})
}

func TestLevelsFromTheEnvironment(t *testing.T) {
	for _, tt := range []struct {
		set   string
		given bool
	}{{"LOGBRAID_APP=x", false}, {"LOGBRAID_LEVELS=", false}, {"LOGBRAID_LEVELS=info", true}} {
		cfg, err := ConfigFromEnv([]string{tt.set})
		testutil.Must(t, err)
		if _, given := mustLevels(t, cfg.Levels).table().lookup("x"); given != tt.given {
			t.Errorf("%s: levels count as set: %v, want %v", tt.set, given, tt.given)
		}
	}
}

// Level changes from two collectors apply together, each until it expires or an empty list ends all.
func TestLevelChangesOfTwoCollectorsCombine(t *testing.T) {
	p, _ := newCapture(t, Config{})
	r, now := &p.current().remoteLevels, time.Now()
	one, other := wire.LevelChange{ID: "1", Levels: "a=debug", SecondsLeft: 1000}, wire.LevelChange{ID: "2", Levels: "b=debug", SecondsLeft: 1000}
	holds := func(wantA, wantB bool) {
		t.Helper()
		if a, b := p.Logger("a").Enabled(record.Debug), p.Logger("b").Enabled(record.Debug); a != wantA || b != wantB {
			t.Errorf("debug is on for a: %t, for b: %t; want %v and %v", a, b, wantA, wantB)
		}
	}
	for range 2 {
		r.apply([]wire.LevelChange{one}, now)
		r.apply([]wire.LevelChange{other}, now)
		holds(true, true)
	}
	r.apply([]wire.LevelChange{one}, now.Add(-2000*time.Second))
	r.expire()
	holds(false, true)
	r.apply([]wire.LevelChange{one, {ID: other.ID}}, now) // the other was reset while this worker was disconnected
	holds(true, false)
	r.apply([]wire.LevelChange{}, now)
	holds(false, false)
}
