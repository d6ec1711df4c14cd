package levels

import (
	"strings"
	"sync"
	"testing"

	"github.com/logbraid/logbraid/internal/codec/units"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func mustLevels(t testing.TB, list string) *Set {
	t.Helper()
	spec, err := units.ParseLevels(list)
	testutil.Must(t, err)
	s := new(Set)
	s.Change(spec)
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
		if got, given := s.Table().Lookup(tt.name); got != tt.level || !given {
			t.Errorf("level of %q = %v, %v; want %v, true", tt.name, got, given, tt.level)
		}
	}
}

func TestDefaultLevelDoesNotFilterOtherLibraries(t *testing.T) {
	s := mustLevels(t, "")
	if (&Cache{}).Enabled(s, "x", record.Debug) || !(&Cache{}).Enabled(s, "x", record.Info) {
		t.Error("the default level is not info")
	}
	if !s.Allows("x", record.Trace) {
		t.Error("nobody set a level, and a record that another library let through is held back")
	}
	s.Change(map[string]record.Level{"x": record.Warn})
	if s.Allows("x.y", record.Info) || !s.Allows("z", record.Info) {
		t.Error("a level that was set for x does not apply to x, or applies to z")
	}
	s.Change(map[string]record.Level{"": record.Error})
	if s.Allows("z", record.Warn) {
		t.Error("a level that was set for all does not apply")
	}
	s.Change(map[string]record.Level{"": 0})
	if !s.Allows("z", record.Trace) || (&Cache{}).Enabled(s, "z", record.Debug) {
		t.Error("taking the root's level away does not bring the default back")
	}
}

func TestLevelsChangeAtRunTime(t *testing.T) {
	s := mustLevels(t, "info")
	var c Cache
	if c.Enabled(s, "etl.load", record.Debug) {
		t.Fatal("debug is on for etl.load, want it off")
	}
	s.Change(map[string]record.Level{"etl": record.Debug})
	if !c.Enabled(s, "etl.load", record.Debug) {
		t.Error("a logger does not notice that its parent's level changed")
	}
	s.Change(map[string]record.Level{"etl.load": record.Warn})
	if c.Enabled(s, "etl.load", record.Info) {
		t.Error("a logger does not notice that its own level changed")
	}
	s.Change(map[string]record.Level{"etl.load": 0})
	if !c.Enabled(s, "etl.load", record.Debug) {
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
	var c Cache
	if n := testing.AllocsPerRun(100, func() {
		c.Enabled(s, "etl.load", record.Debug)
		s.Allows("etl.load.csv", record.Debug)
	}); n != 0 {
		t.Errorf("a lookup allocates %v times, want 0", n)
	}
}

func TestLevelsUnderConcurrentChange(t *testing.T) {
	s := mustLevels(t, "info")
	var wg sync.WaitGroup
	for range 4 {
		wg.Go(func() {
			var c Cache
			for range 2000 {
				c.Enabled(s, "a.b.c", record.Debug)
				(&Cache{}).Enabled(s, "a.b.d", record.Debug)
			}
		})
	}
	wg.Go(func() {
		for i := range 500 {
			s.Change(map[string]record.Level{"a.b": record.Trace + record.Level(i%5)})
		}
		s.Change(map[string]record.Level{"a.b": record.Debug})
	})
	wg.Wait()
	var c Cache
	if !c.Enabled(s, "a.b.c", record.Debug) || !(&Cache{}).Enabled(s, "a.b.d", record.Debug) {
		t.Error("the last change is not in force")
	}
}

func BenchmarkEnabled(b *testing.B) {
	s := mustLevels(b, "info,etl.load=debug")
	b.Run("cached in the logger", func(b *testing.B) {
		var c Cache
		for b.Loop() {
			c.Enabled(s, "etl.load.csv", record.Trace)
		}
	})
	b.Run("by name", func(b *testing.B) {
		for b.Loop() {
			(&Cache{}).Enabled(s, "etl.load.csv", record.Trace)
		}
	})
}
