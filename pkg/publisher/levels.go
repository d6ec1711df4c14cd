package publisher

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

// A levelSet holds the level of every logger by its dotted name: a name without a level of its
// own has that of its nearest ancestor, "etl.load" that of "etl", and "etl" the root's, whose
// name is empty. Readers never lock: they load an immutable table, which writers replace.
//
// Whether the root's level was set explicitly matters to front ends whose library has its own levels (logrus, zap,
// zerolog). The default must not filter out what that library was configured to log, but a level that an operator has
// set applies to every record.
type levelSet struct {
	current atomic.Pointer[levelTable] // nil: none was set

	mu         sync.Mutex              // of the rest, and serialises writers
	configured map[string]record.Level // Config.Levels
	changed    map[string]record.Level // by SetLevel
	// overrides temporarily replace the program's own levels; see remoteLevels.
	overrides []map[string]record.Level
}

// A levelTable is one state of a levelSet. It never changes.
type levelTable struct {
	gen      uint64 // unique in the process: lets a Logger detect that its cached level is stale
	byLogger map[string]record.Level
	lowest   record.Level // of all loggers
}

var defaultLevelTable = levelTable{gen: 1, lowest: defaultLevel}

// levelTablesMade numbers the tables of all runs together, because a Logger can move from one run to the next.
var levelTablesMade atomic.Uint64

func (s *levelSet) table() *levelTable {
	if t := s.current.Load(); t != nil {
		return t
	}
	return &defaultLevelTable
}

// lookup returns the level of a logger, and whether it was set for the logger or an ancestor.
func (t *levelTable) lookup(name string) (level record.Level, explicit bool) {
	if len(t.byLogger) == 0 {
		return defaultLevel, false
	}
	for {
		if l, ok := t.byLogger[name]; ok {
			return l, true
		}
		if name == "" {
			return defaultLevel, false
		}
		name = name[:max(0, strings.LastIndexByte(name, '.'), strings.LastIndexByte(name, '/'))] // logr joins names with /
	}
}

// allows reports whether a record that some other library let through may pass: only an explicitly set level filters
// it.
func (s *levelSet) allows(name string, level record.Level) bool {
	threshold, explicit := s.table().lookup(name)
	return !explicit || level >= threshold
}

// setConfigured replaces the configured levels with those of a valid Config.Levels.
func (s *levelSet) setConfigured(list string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.configured, _ = units.ParseLevels(list)
	s.rebuildLocked()
}

// set changes the levels of some loggers; 0 takes a logger's level away.
func (s *levelSet) set(levels map[string]record.Level) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.changed == nil {
		s.changed = map[string]record.Level{}
	}
	maps.Copy(s.changed, levels)
	s.rebuildLocked()
}

// inherit takes over the changes of an earlier run, which the caller gives up. Those of s take precedence.
func (s *levelSet) inherit(changes map[string]record.Level) {
	if len(changes) > 0 {
		maps.Copy(changes, s.changes())
		s.set(changes)
	}
}

// changes returns the levels that the program has set.
func (s *levelSet) changes() map[string]record.Level {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.changed)
}

// setOverrides replaces the overrides. Later ones take precedence.
func (s *levelSet) setOverrides(overrides []map[string]record.Level) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.overrides = overrides
	s.rebuildLocked()
}

func (s *levelSet) rebuildLocked() {
	names := map[string]record.Level{}
	maps.Copy(names, s.configured)
	maps.Copy(names, s.changed)
	for _, levels := range s.overrides {
		maps.Copy(names, levels)
	}
	maps.DeleteFunc(names, func(_ string, level record.Level) bool { return level == 0 })
	t := &levelTable{gen: defaultLevelTable.gen + levelTablesMade.Add(1), byLogger: names}
	t.lowest, _ = t.lookup("")
	for _, level := range names {
		t.lowest = min(t.lowest, level)
	}
	s.current.Store(t)
}

// SetLevel sets a logger's minimum level, from the next log call on. Child loggers without a level of their own inherit
// it: "etl" covers "etl.load" and "etl/load". The name "" covers all loggers. Level 0 removes the logger's own level.
//
// A level that you set applies to every logging library. If you set none, [Publisher.Logger] and slog use info, while
// logrus, zap and other libraries use their own levels.
func (p *Publisher) SetLevel(logger string, level record.Level) {
	r := p.current()
	r.levels.set(map[string]record.Level{logger: level})
	r.syncLogrusLevels()
}

// syncLogrusLevels applies a change of r's levels to the logrus loggers that log to r.
func (r *run) syncLogrusLevels() {
	for _, p := range r.handles() {
		p.logrus.syncLevels()
	}
}

// Level returns a logger's effective level.
func (p *Publisher) Level(logger string) record.Level {
	level, _ := p.current().levels.table().lookup(logger)
	return level
}
