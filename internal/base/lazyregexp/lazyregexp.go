// Package lazyregexp compiles a regular expression when it is first used. Those of package variables would otherwise take a
// quarter of each command's start. The methods are those of [regexp.Regexp].
package lazyregexp

import (
	"regexp"
	"sync"
)

// A Regexp is safe for concurrent use.
type Regexp struct{ Compiled func() *regexp.Regexp }

// New takes an expression that is known to be valid; the first use of another one panics.
func New(text string) Regexp {
	return Regexp{sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(text) })}
}

func (r Regexp) MatchString(s string) bool { return r.Compiled().MatchString(s) }

func (r Regexp) FindString(s string) string { return r.Compiled().FindString(s) }

func (r Regexp) FindStringSubmatch(s string) []string { return r.Compiled().FindStringSubmatch(s) }

func (r Regexp) ReplaceAllString(s, with string) string {
	return r.Compiled().ReplaceAllString(s, with)
}
