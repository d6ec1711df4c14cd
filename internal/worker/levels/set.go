// Package levels holds a worker's minimum levels by logger name, and their temporary overrides.
package levels

import (
	"maps"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/logbraid/logbraid/internal/codec/units"
	"github.com/logbraid/logbraid/pkg/record"
)

// defaultLevel is the root's level until one is set.
const defaultLevel = record.Info

// A Set holds the level of every logger by its dotted name: a name without a level of its
// own has that of its nearest ancestor, "etl.load" that of "etl", and "etl" the root's, whose
// name is empty. Readers never lock: they load an immutable table, which writers replace.
//
// Whether the root's level was set explicitly matters to front ends whose library has its own levels (logrus, zap,
// zerolog). The default must not filter out what that library was configured to log, but a level that an operator has
// set applies to every record.
type Set struct {
	current atomic.Pointer[Table] // nil: none was set

	mu         sync.Mutex              // of the rest, and serialises writers
	configured map[string]record.Level // Config.Levels
	changed    map[string]record.Level // by the program
	// overrides temporarily replace the program's own levels; see Remote.
	overrides []map[string]record.Level
}

// A Table is one state of a Set. It never changes.
type Table struct {
	gen      uint64 // unique in the process: lets a Logger detect that its cached level is stale
	ByLogger map[string]record.Level
	Lowest   record.Level // of all loggers
}

var defaultTable = Table{gen: 1, Lowest: defaultLevel}

// tablesMade numbers the tables of all runs together, because a Logger can move from one run to the next.
var tablesMade atomic.Uint64

// Table returns the current levels.
func (s *Set) Table() *Table {
	if t := s.current.Load(); t != nil {
		return t
	}
	return &defaultTable
}

// Lookup returns the level of a logger, and whether it was set for the logger or an ancestor.
func (t *Table) Lookup(name string) (level record.Level, explicit bool) {
	if len(t.ByLogger) == 0 {
		return defaultLevel, false
	}
	for {
		if l, ok := t.ByLogger[name]; ok {
			return l, true
		}
		if name == "" {
			return defaultLevel, false
		}
		name = name[:max(0, strings.LastIndexByte(name, '.'), strings.LastIndexByte(name, '/'))] // logr joins names with /
	}
}

// Allows reports whether a record that some other library let through may pass: only an explicitly set level filters
// it.
func (s *Set) Allows(name string, level record.Level) bool {
	threshold, explicit := s.Table().Lookup(name)
	return !explicit || level >= threshold
}

// SetConfigured replaces the configured levels with those of a valid Config.Levels.
func (s *Set) SetConfigured(list string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.configured, _ = units.ParseLevels(list)
	s.rebuildLocked()
}

// Change changes the levels of some loggers; 0 takes a logger's level away.
func (s *Set) Change(levels map[string]record.Level) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.changed == nil {
		s.changed = map[string]record.Level{}
	}
	maps.Copy(s.changed, levels)
	s.rebuildLocked()
}

// Inherit takes over the changes of an earlier run, which the caller gives up. Those of s take precedence.
func (s *Set) Inherit(changes map[string]record.Level) {
	if len(changes) > 0 {
		maps.Copy(changes, s.Changes())
		s.Change(changes)
	}
}

// Changes returns the levels that the program has set.
func (s *Set) Changes() map[string]record.Level {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.changed)
}

// setOverrides replaces the overrides. Later ones take precedence.
func (s *Set) setOverrides(overrides []map[string]record.Level) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.overrides = overrides
	s.rebuildLocked()
}

func (s *Set) rebuildLocked() {
	names := map[string]record.Level{}
	maps.Copy(names, s.configured)
	maps.Copy(names, s.changed)
	for _, levels := range s.overrides {
		maps.Copy(names, levels)
	}
	maps.DeleteFunc(names, func(_ string, level record.Level) bool { return level == 0 })
	t := &Table{gen: defaultTable.gen + tablesMade.Add(1), ByLogger: names}
	t.Lowest, _ = t.Lookup("")
	for _, level := range names {
		t.Lowest = min(t.Lowest, level)
	}
	s.current.Store(t)
}

// A Cache caches a logger's level until the levels change.
type Cache struct{ v atomic.Uint64 } // the table's gen << 8 | level

// Enabled reports whether the logger with this name logs records of a level.
func (c *Cache) Enabled(s *Set, name string, level record.Level) bool {
	t := s.Table()
	v := c.v.Load()
	if v>>8 != t.gen {
		threshold, _ := t.Lookup(name)
		v = t.gen<<8 | uint64(threshold)
		c.v.Store(v)
	}
	return level >= record.Level(v&0xff)
}
