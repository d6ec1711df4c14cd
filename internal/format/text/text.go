// Package text formats names, messages and numbers for display in tables, alerts and the status page.
package text

import (
	"cmp"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// Printable quotes a string that contains anything unprintable, so that untrusted names cannot control a terminal.
// It escapes only those characters: the letters and spaces of every script stay.
func Printable(s string) string {
	if !utf8.ValidString(s) || strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsGraphic(r) }) {
		return strconv.QuoteToGraphic(s)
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

// ClipMiddle is like [Clip], but cuts the middle of s, since a wrapped error has its reason at the end.
func ClipMiddle(s string, n int) string {
	if len(s) <= n {
		return s
	}
	end := (n - 3) / 2
	return Clip(s, n-end) + strings.ToValidUTF8(s[len(s)-end:], "")
}

// FormatCount formats a number with thousands separators: 1,234,567.
func FormatCount(n uint64) string {
	s := strconv.FormatUint(n, 10)
	for i := len(s) - 3; i > 0; i -= 3 {
		s = s[:i] + "," + s[i:]
	}
	return s
}

// FormatTime formats t in now's time zone. It omits the year and the date where they are those of now.
func FormatTime(t, now time.Time) string {
	t = t.In(now.Location())
	switch {
	case t.Year() != now.Year():
		return t.Format("2006-01-02 15:04Z07:00")
	case t.YearDay() != now.YearDay():
		return t.Format("01-02 15:04Z07:00")
	}
	return t.Format("15:04:05Z07:00")
}

// CompareNames orders numbered names such as w2 before w10: of two names with the same first byte, the shorter is first.
func CompareNames(a, b string) int {
	sameInitial := a != "" && b != "" && a[0] == b[0]
	if sameInitial && len(a) != len(b) {
		return cmp.Compare(len(a), len(b))
	}
	return cmp.Compare(a, b)
}
