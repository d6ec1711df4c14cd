package settings

import (
	"errors"
	"fmt"
	"os"
	"strings"
)

// Path removes surrounding quotes and expands a leading ~, as a shell would. Values from env files, unit files and
// --flag=~/x do not get that from a shell. A path that exists as written is returned unchanged.
func Path(given string) (string, error) {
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
