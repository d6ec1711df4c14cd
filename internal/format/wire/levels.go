package wire

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/pkg/record"
)

// LevelsSubject is where a collector says which levels hold for a while. It is none of the log's own subjects, so that no
// stream keeps it.
func LevelsSubject(prefix string) string { return prefix + "-levels" }

// ChangeLevelsSubject is where collectors are asked for such a change.
func ChangeLevelsSubject(prefix string) string { return prefix + "-change-levels" }

// A LevelChange sets levels of running workers for a while. Every second the collector sends all changes that are in force, as a JSON
// array, so that workers that connect later get them too. An empty array ends them all.
type LevelChange struct {
	ID      string   `json:"id"`
	Apps    []string `json:"apps,omitempty"` // as in record.Filter
	Workers []string `json:"workers,omitempty"`
	Levels  string   `json:"levels"`  // as in LOGBRAID_LEVELS
	Seconds float64  `json:"seconds"` // that are left
}

// ParseLevels reads a list of levels, separated by commas: LEVEL for the root, NAME=LEVEL for a
// logger and those below it. The empty list sets nothing. The error tells every problem.
func ParseLevels(list string) (map[string]record.Level, error) {
	levels := make(map[string]record.Level)
	var problems []error
	add := func(format string, args ...any) { problems = append(problems, fmt.Errorf(format, args...)) }

	for item := range strings.SplitSeq(list, ",") {
		item = strings.TrimSpace(item)
		if item == "" {
			continue
		}
		name, text, named := strings.Cut(item, "=")
		if !named {
			name, text = "", item
		}
		name = strings.TrimSpace(name)
		level, err := record.ParseLevel(text)
		switch {
		case named && name == "*":
			add("%q: the level of all loggers stands alone, as in \"info\"", item)
		case named && strings.HasSuffix(name, ".*"):
			add("%q: a level applies to the loggers below as well, write %q", item, strings.TrimSuffix(name, ".*")+"="+text)
		case named && slices.Contains(strings.Split(name, "."), ""):
			add("%q: %q is not a logger's name, as in \"etl.load=debug\"", item, name)
		case err != nil:
			add("%q: %w", item, err)
		case levels[name] != 0:
			add("%q: the level of %s is given twice", item, cmp.Or(name, "all loggers"))
		}
		levels[name] = level
	}
	return levels, errors.Join(problems...)
}
