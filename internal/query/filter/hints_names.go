package filter

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/config/settings"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/pkg/record"
)

// A nameCheck tracks a pattern of --logger, --app or --worker that no record so far has matched.
type nameCheck struct {
	key, pattern string
	seen         map[string]bool
}

func (h *Hints) addNameChecks(key string, patterns []string) {
	for _, p := range patterns {
		if !strings.HasPrefix(p, "!") {
			h.nameChecks = append(h.nameChecks, nameCheck{key, p, map[string]bool{}})
		}
	}
}

// nameIn returns a record's logger, app or worker.
func (h *Hints) nameIn(line []byte, key string) []byte {
	switch {
	case key == "logger":
		head, _ := jsonline.ScanHead(line)
		return head.Logger
	case !h.trailer.Scan(line):
		r, _ := record.Parse(line)
		name, _ := r.Str(key)
		return []byte(name)
	case key == "app":
		return h.trailer.App
	}
	return h.trailer.Worker
}

// observeName reports whether a record has a name that the pattern matches.
func (h *Hints) observeName(n nameCheck, line []byte) bool {
	if n.key == "worker" && strings.Contains(n.pattern, "/") && n.observe(jsonline.Unescape(shownWorker(line))) {
		return true
	}
	return n.observe(h.nameIn(line, n.key))
}

func (n nameCheck) observe(name []byte) bool {
	if n.seen[string(name)] {
		return false
	}
	if len(n.seen) < maxNames {
		n.seen[string(name)] = true
	}
	if n.key == "logger" {
		return record.Filter{Loggers: []string{n.pattern}}.MatchLogger(string(name))
	}
	return record.Filter{Apps: []string{n.pattern}}.MatchIdentity(string(name), "") // worker patterns match in the same way
}

func (n nameCheck) note() string {
	names := map[string]string{} // keyed by their lower case
	for _, name := range slices.Sorted(maps.Keys(n.seen)) {
		for i, c := range name + "." {
			selectsName := i == len(name) || n.key == "logger" // a logger's parents select it too
			if c == '.' && i > 0 && selectsName {
				names[strings.ToLower(name[:i])] = name[:i]
			}
		}
	}
	if near := settings.ClosestMatch(strings.ToLower(n.pattern), maps.Keys(names)); near != "" {
		return fmt.Sprintf("no record has the %s %q; did you mean %q?", n.key, n.pattern, names[near])
	}
	return fmt.Sprintf(program.RewriteCommands(`no record has the %s %q; "logbraid query count --by %[1]s" lists those that exist`),
		n.key, n.pattern)
}
