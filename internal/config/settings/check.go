package settings

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/logbraid/logbraid/internal/base/problem"
)

// CheckPrefixAndStream validates the settings that publishers, collector and readers must share. The caller must have filled in the
// defaults.
func CheckPrefixAndStream(l *problem.List, prefix, stream string) {
	if !validPrefix(prefix) {
		l.Add(EnvPrefix+"PREFIX", prefix, "not a subject prefix: use words of letters, digits, '-' and '_', separated by dots", "logs")
	}
	switch {
	case stream == "" || len(stream) > 64: // the server allows longer names; this limit keeps a batch's headers short
		l.Add(EnvPrefix+"STREAM", stream, "must have 1 to 64 characters", "LOGS")
	case strings.ContainsFunc(stream, func(r rune) bool { return r <= ' ' || r >= 0x7f || strings.ContainsRune(`.*>/\`, r) }):
		l.Add(EnvPrefix+"STREAM", stream, "no spaces, dots, wildcards or slashes, and ASCII only", "LOGS")
	}
}

// CheckChoice adds a problem if value is neither one nor other.
func CheckChoice(l *problem.List, variable, value, one, other string) {
	if value != one && value != other {
		l.Add(variable, value, "must be "+one+" or "+other, one)
	}
}

// CheckUnquoted returns an error for a name in quotes. A file for "docker run --env-file" keeps them, unlike a shell.
func CheckUnquoted(name string) error {
	if unquote(name) != name {
		return errors.New("the quotes would be part of the name; remove them")
	}
	return nil
}

func validPrefix(s string) bool {
	for token := range strings.SplitSeq(s, ".") {
		if token == "" || strings.ContainsFunc(token, func(r rune) bool { return !isPrefixRune(r) }) {
			return false
		}
	}
	return len(s) <= 255
}

func isPrefixRune(r rune) bool {
	digit := '0' <= r && r <= '9'
	upper := 'A' <= r && r <= 'Z'
	lower := 'a' <= r && r <= 'z'
	separator := r == '-' || r == '_'
	letter := upper || lower
	return digit || letter || separator
}

// ExpandPath removes surrounding quotes and expands a leading ~, as a shell would. Values from env files, unit files and
// --flag=~/x do not get that from a shell. A path that exists as written is returned unchanged.
func ExpandPath(given string) (string, error) {
	if !strings.ContainsAny(given, `~"'`) {
		return given, nil
	}
	if _, err := os.Lstat(given); err == nil {
		return given, nil
	}
	path := unquote(given)
	switch {
	case path == "":
		return "", errors.New("is empty apart from its quotes")
	case path[0] == '"' || path[0] == '\'' || path[len(path)-1] == '"':
		return "", errors.New("has an unmatched quote; remove it")
	case path[0] != '~':
		return path, nil
	case len(path) > 1 && !os.IsPathSeparator(path[1]):
		return "", errors.New("~user is not expanded; write the full path, or ./~ for a name that begins with ~")
	}
	home, err := os.UserHomeDir()
	if err != nil {
		return "", fmt.Errorf("cannot expand ~ (%w); write the full path", err)
	}
	return home + path[1:], nil
}

// unquote removes one pair of quotes that surrounds all of a text.
func unquote(text string) string {
	n := len(text)
	startsWithQuote := n >= 2 && (text[0] == '"' || text[0] == '\'')
	if startsWithQuote && strings.IndexByte(text[1:], text[0]) == n-2 {
		return text[1 : n-1]
	}
	return text
}
