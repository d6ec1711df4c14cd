package main

import (
	"crypto/sha256"
	"fmt"
	"log/slog"
	"regexp"
	"slices"
	"strings"
	"time"
)

type rule = func(groups []string, a slog.Attr) slog.Attr

var rules = map[string]rule{
	"none": nil,

	"key":         byKey(stars),
	"hash":        byKey(hash),
	"key cut":     byKey(cut),
	"counter":     byKey(countCall),
	"drop":        onSecretKeys(func(slog.Attr) slog.Attr { return slog.Attr{} }),
	"rename":      onSecretKeys(func(a slog.Attr) slog.Attr { return slog.Attr{Key: a.Key + "_x", Value: a.Value} }),
	"pattern":     byType(mask),
	"cut":         byType(cut),
	"printed":     onPrinted(mask),
	"printed cut": onPrinted(cut),

	"pattern hash":        byType(func(s string) string { return secretPattern.ReplaceAllStringFunc(s, hash) }),
	"hash+pattern":        chain(byKey(hash), byType(mask)),
	"key+pattern":         chain(byKey(stars), byType(mask)),
	"key+cut":             chain(byKey(stars), byType(cut)),
	"key+upper":           chain(byKey(stars), byType(strings.ToUpper)),
	"key+prefix":          chain(byKey(stars), byType(addPrefix)),
	"key+newline":         chain(byKey(stars), byType(joinLines)),
	"key+pair":            chain(byKey(stars), byType(maskPair)),
	"key+pattern+newline": chain(byKey(stars), byType(mask), byType(joinLines)),
	"key+pattern+prefix":  chain(byKey(stars), byType(mask), byType(addPrefix)),

	// These would store something else if ReplaceAttr got Go values.
	"duration":       byType(time.Duration.Milliseconds),
	"time":           byType(time.Time.Unix),
	"level":          byType(func(l slog.Level) string { return strings.ToLower(l.String()) }),
	"source":         byType(func(s *slog.Source) string { return s.File }),
	"bytes":          byType(func(b []byte) string { return string(b) }),
	"error group":    byType(func(err error) []slog.Attr { return []slog.Attr{slog.String("msg", err.Error())} }),
	"errors+pattern": chain(byType(error.Error), byType(mask)),
	"key+Stringer":   chain(byKey(stars), byType(fmt.Stringer.String)),
	"token+cut":      chain(byType(func(token) string { return "***" }), byType(cut)),
	"asserts":        assertTypes,
}

func onSecretKeys(edit func(slog.Attr) slog.Attr) rule {
	return func(_ []string, a slog.Attr) slog.Attr {
		if slices.Contains([]string{"id", "password", "Password"}, a.Key) {
			return edit(a)
		}
		return a
	}
}

func byKey(edit func(string) string) rule {
	return onSecretKeys(func(a slog.Attr) slog.Attr { return slog.String(a.Key, edit(a.Value.String())) })
}

func byType[From, To any](edit func(From) To) rule {
	return func(_ []string, a slog.Attr) slog.Attr {
		if v, ok := a.Value.Any().(From); ok {
			return slog.Any(a.Key, edit(v))
		}
		return a
	}
}

func onPrinted(edit func(string) string) rule {
	return func(_ []string, a slog.Attr) slog.Attr { return slog.String(a.Key, edit(a.Value.String())) }
}

func chain(rules ...rule) rule {
	return func(groups []string, a slog.Attr) slog.Attr {
		for _, r := range rules {
			a = r(groups, a)
		}
		return a
	}
}

// assertTypes panics on an unexpected type, as the examples in slog's documentation do.
func assertTypes(_ []string, a slog.Attr) slog.Attr {
	switch a.Key {
	case slog.SourceKey:
		return slog.String(a.Key, a.Value.Any().(*slog.Source).File)
	case "n":
		return slog.Int64(a.Key, a.Value.Int64()+1)
	}
	return a
}

var (
	secretPattern = regexp.MustCompile(`Bearer \w+|\w+@x\.invalid`)
	pairPattern   = regexp.MustCompile(`password=\w+`)
)

func stars(string) string       { return "***" }
func hash(s string) string      { return fmt.Sprintf("%.4x", sha256.Sum256([]byte(s))) }
func mask(s string) string      { return secretPattern.ReplaceAllString(s, "***") }
func maskPair(s string) string  { return pairPattern.ReplaceAllString(s, "***") }
func addPrefix(s string) string { return "[a] " + s }
func joinLines(s string) string { return strings.ReplaceAll(s, "\n", `\n`) }

func cut(s string) string {
	const limit = 30
	if len(s) > limit {
		return fmt.Sprintf("%s+%d", s[:limit], len(s)-limit)
	}
	return s
}

// calls counts the calls of countCall for one record.
var calls int

func countCall(s string) string {
	calls++
	return fmt.Sprint(calls, ":", hash(s))
}
