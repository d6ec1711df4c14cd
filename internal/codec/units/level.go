package units

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/logbraid/logbraid/pkg/record"
)

// ParseSlogLevel accepts every spelling of [record.ParseLevel]. An offset, as in INFO+2, is kept.
func ParseSlogLevel(text string) (slog.Level, error) {
	var exact slog.Level
	if exact.UnmarshalText([]byte(text)) == nil {
		return exact, nil
	}
	level, err := record.ParseLevel(text)
	if err != nil {
		return 0, err
	}
	return slog.Level(level-record.Info) * (slog.LevelWarn - slog.LevelInfo), nil
}

// ParseLevels parses a comma-separated list of levels: LEVEL for the root, NAME=LEVEL for a logger and its children. An
// empty list sets nothing. The error reports every problem.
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
			add("%q: write the default level without a name, as in \"info\"", item)
		case named && strings.HasSuffix(name, ".*"):
			add("%q: a level also applies to child loggers; write %q", item, strings.TrimSuffix(name, ".*")+"="+text)
		case named && slices.Contains(strings.Split(name, "."), ""):
			add("%q: %q is not a logger's name, as in \"etl.load=debug\"", item, name)
		case err != nil:
			add("%q: %w", item, err)
		case levels[name] != 0:
			add("%q: the level of %s is given twice", item, cmp.Or(name, "all loggers"))
		}
		levels[name] = level
	}
	if _, hasRoot := levels[""]; !hasRoot { // otherwise "error page=debug" can only name a logger
		for _, name := range slices.Sorted(maps.Keys(levels)) {
			if beginsWithLevel(name) {
				add("%q: separate the levels with commas; if this is a logger's name, give the default level too", name)
			}
		}
	}
	return levels, errors.Join(problems...)
}

// beginsWithLevel reports whether a logger's name may really be a level and a name, as in "warn etl".
func beginsWithLevel(name string) bool {
	end := strings.IndexFunc(name, func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(";|，；、", r) })
	_, err := record.ParseLevel(name[:max(end, 0)])
	return end > 0 && err == nil
}
