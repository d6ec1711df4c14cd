package settings

import (
	"strings"

	"github.com/logbraid/logbraid/internal/base/problem"
)

// CheckSubjects validates the settings that publishers, collector and readers must share. The caller must have filled in the
// defaults.
func CheckSubjects(l *problem.List, prefix, stream string) {
	if !validPrefix(prefix) {
		l.Add(Prefix+"PREFIX", prefix, "not a subject prefix: use words of letters, digits, '-' and '_', separated by dots", "logs")
	}
	switch {
	case stream == "" || len(stream) > 64: // the server allows longer names; this limit keeps a batch's headers short
		l.Add(Prefix+"STREAM", stream, "must have 1 to 64 characters", "LOGS")
	case strings.ContainsFunc(stream, func(r rune) bool { return r <= ' ' || r >= 0x7f || strings.ContainsRune(`.*>/\`, r) }):
		l.Add(Prefix+"STREAM", stream, "no spaces, dots, wildcards or slashes, and ASCII only", "LOGS")
	}
}

// CheckChoice adds a problem if value is neither one nor other.
func CheckChoice(l *problem.List, variable, value, one, other string) {
	if value != one && value != other {
		l.Add(variable, value, "must be "+one+" or "+other, one)
	}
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
