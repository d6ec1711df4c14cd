// Package text formats names, messages and numbers for display in tables, alerts and the status page.
package text

import (
	"strconv"
	"strings"
	"unicode"
)

// Printable quotes a string that contains anything unprintable, so that untrusted names cannot control a terminal.
func Printable(s string) string {
	if strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return strconv.QuoteToASCII(s)
	}
	return s
}

// Clip returns a copy of s of at most n bytes, ending in "..." if it was cut. n is at least 3.
func Clip(s string, n int) string {
	if len(s) <= n {
		return strings.Clone(s)
	}
	return strings.ToValidUTF8(s[:n-3], "") + "..."
}

// Count formats a number with thousands separators: 1,234,567.
func Count(n uint64) string {
	s := strconv.FormatUint(n, 10)
	for i := len(s) - 3; i > 0; i -= 3 {
		s = s[:i] + "," + s[i:]
	}
	return s
}
