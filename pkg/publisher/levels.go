package publisher

import (
	"maps"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/logbraid/logbraid/pkg/record"
)

// defaultLevel is the root's level until somebody sets one.
const defaultLevel = record.Info

// A levelSet holds the level of every logger by its dotted name: a name without a level of its
// own has that of its nearest ancestor, "etl.load" that of "etl", and "etl" the root's, whose
// name is empty. Readers never lock: they load an immutable table, which writers replace.
//
// Whether the root's level was set by somebody matters to front ends whose library has levels of
// its own (logrus, zap, zerolog): the default must not swallow what that library was told to let
// through, while a level that an operator set applies to every record.
type levelSet struct {
	now atomic.Pointer[levelTable] // nil: none was set

	mu  sync.Mutex              // of the rest, and serialises writers
	own map[string]record.Level // of this program
	// lent are levels from elsewhere that hold for a while, before the program's own; see remoteLevels.
	lent []map[string]record.Level
}

// A levelTable is one state of a levelSet. It never changes.
type levelTable struct {
	gen   uint64 // 1, 2, 3, ...: lets a Logger know that the level it remembers is old
	names map[string]record.Level
	least record.Level // of all loggers
}

var unsetLevels = levelTable{gen: 1, least: defaultLevel}

func (s *levelSet) table() *levelTable {
	if t := s.now.Load(); t != nil {
		return t
	}
	return &unsetLevels
}

// of returns the level of a logger, and whether somebody set it for the logger or an ancestor.
func (t *levelTable) of(name string) (level record.Level, given bool) {
	if len(t.names) == 0 {
		return defaultLevel, false
	}
	for {
		if l, ok := t.names[name]; ok {
			return l, true
		}
		if name == "" {
			return defaultLevel, false
		}
		name = name[:max(0, strings.LastIndexByte(name, '.'), strings.LastIndexByte(name, '/'))] // logr joins names with /
	}
}

// admits reports whether a record that some other library let through may pass: only a level that
// somebody set holds it back.
func (s *levelSet) admits(name string, level record.Level) bool {
	threshold, given := s.table().of(name)
	return !given || level >= threshold
}

// set changes the levels of some loggers; 0 takes a logger's level away.
func (s *levelSet) set(levels map[string]record.Level) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.own == nil {
		s.own = map[string]record.Level{}
	}
	maps.Copy(s.own, levels)
	s.changedLocked()
}

// lend replaces what is lent; the last of them comes first.
func (s *levelSet) lend(lent []map[string]record.Level) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lent = lent
	s.changedLocked()
}

func (s *levelSet) changedLocked() {
	names := map[string]record.Level{}
	maps.Copy(names, s.own)
	for _, levels := range s.lent {
		maps.Copy(names, levels)
	}
	maps.DeleteFunc(names, func(_ string, level record.Level) bool { return level == 0 })
	t := &levelTable{gen: s.table().gen + 1, names: names}
	t.least, _ = t.of("")
	for _, level := range names {
		t.least = min(t.least, level)
	}
	s.now.Store(t)
}

// SetLevel sets the least level that a logger logs, from the next call on. It holds for the loggers
// below it, too, where they have none of their own: "etl" for "etl.load" and "etl/load". The name ""
// stands for all loggers. Level 0 takes the logger's own level away.
//
// A level that you set holds for every front end. As long as you set none, info holds for
// [Publisher.Logger] and slog; logrus, zap and other libraries have levels of their own.
func (p *Publisher) SetLevel(logger string, level record.Level) {
	p.levels.set(map[string]record.Level{logger: level})
	p.logrus.follow()
}

// Level returns the level in force for a logger.
func (p *Publisher) Level(logger string) record.Level {
	level, _ := p.levels.table().of(logger)
	return level
}
