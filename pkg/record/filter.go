package record

import (
	"slices"
	"strings"
	"unicode/utf8"
)

// A Filter selects the records for a handler or a consumer: those that pass all four parts. The zero value passes
// everything.
//
// A list passes a name that matches one of its patterns. Patterns that begin with '!' exclude names; a list with only
// such patterns passes all other names. In a pattern, * matches any text and ? one character.
type Filter struct {
	Level Level // minimum level

	// Loggers are matched along the dots, as levels are inherited: a pattern covers the loggers it
	// matches and everything below them. trades.* covers trades.fx and trades.fx.eu, not trades and
	// not tradesman; trades covers trades and trades.fx; *.sql covers etl.sql; **.sql covers
	// etl.load.sql, too.
	Loggers []string
	Apps    []string // matched as a whole
	Workers []string // matched as a whole; a pattern with a slash also matches APP/WORKER, as tables show a worker
}

// MatchIdentity reports whether the records of a worker pass the filter's Apps and Workers.
func (f Filter) MatchIdentity(app, worker string) bool {
	matchWorker := func(pattern, name string) bool {
		return matchGlob(pattern, name) || strings.Contains(pattern, "/") && matchGlob(pattern, app+"/"+name)
	}
	return matchList(f.Apps, app, matchGlob) && matchList(f.Workers, worker, matchWorker)
}

// MatchLogger reports whether a logger passes the filter's Loggers.
func (f Filter) MatchLogger(name string) bool { return matchList(f.Loggers, name, matchDottedName) }

func matchList(patterns []string, name string, match func(pattern, name string) bool) bool {
	included := !slices.ContainsFunc(patterns, func(p string) bool { return !strings.HasPrefix(p, "!") })
	for _, p := range patterns {
		if unwanted, ok := strings.CutPrefix(p, "!"); !ok {
			included = included || match(p, name)
		} else if match(unwanted, name) {
			return false
		}
	}
	return included
}

// matchDottedName reports whether the pattern matches the name or one of the names above it.
func matchDottedName(pattern, name string) bool {
	if pattern == "" {
		return true
	}
	head, rest, more := strings.Cut(pattern, ".")
	if head == "**" { // any number of parts, none included
		if !more {
			return true
		}
		for {
			if matchDottedName(rest, name) {
				return true
			}
			_, below, ok := strings.Cut(name, ".")
			if !ok {
				return false
			}
			name = below
		}
	}
	part, below, deeper := strings.Cut(name, ".")
	if !matchGlob(head, part) {
		return false
	}
	switch {
	case !more:
		return true
	case !deeper:
		return rest == "**"
	}
	return matchDottedName(rest, below)
}

// matchGlob matches a whole name; linear in time but for one level of backtracking, whatever the pattern.
func matchGlob(pattern, name string) bool {
	p, n := 0, 0
	star, starEnd := -1, 0 // where the last * is, and how much of the name it has taken
	for n < len(name) {
		switch {
		case p < len(pattern) && pattern[p] == '*':
			star, starEnd = p, n
			p++
		case p < len(pattern) && pattern[p] == '?':
			_, size := utf8.DecodeRuneInString(name[n:])
			p++
			n += size
		case p < len(pattern) && pattern[p] == name[n]:
			p++
			n++
		case star >= 0:
			_, size := utf8.DecodeRuneInString(name[starEnd:])
			starEnd += size
			p, n = star+1, starEnd
		default:
			return false
		}
	}
	for p < len(pattern) && pattern[p] == '*' {
		p++
	}
	return p == len(pattern)
}
