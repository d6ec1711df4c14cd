// Package lazyregexp compiles a regular expression on first use. Compiling the package-level expressions at init would take
// a quarter of each command's startup time. The methods are those of [regexp.Regexp].
package lazyregexp

import (
	"regexp"
	"sync"
)

// A Regexp is safe for concurrent use.
type Regexp struct{ Compiled func() *regexp.Regexp }

// New returns a Regexp for an expression that is known to be valid. An invalid expression panics on first use.
func New(text string) Regexp {
	return Regexp{sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(text) })}
}

func (r Regexp) Match(b []byte) bool { return r.Compiled().Match(b) }

func (r Regexp) MatchString(s string) bool { return r.Compiled().MatchString(s) }

func (r Regexp) Find(b []byte) []byte { return r.Compiled().Find(b) }

func (r Regexp) FindString(s string) string { return r.Compiled().FindString(s) }

func (r Regexp) FindStringIndex(s string) []int { return r.Compiled().FindStringIndex(s) }

func (r Regexp) FindSubmatchIndex(b []byte) []int { return r.Compiled().FindSubmatchIndex(b) }

func (r Regexp) FindStringSubmatch(s string) []string { return r.Compiled().FindStringSubmatch(s) }

func (r Regexp) FindStringSubmatchIndex(s string) []int {
	return r.Compiled().FindStringSubmatchIndex(s)
}

func (r Regexp) FindAllString(s string, n int) []string { return r.Compiled().FindAllString(s, n) }

func (r Regexp) FindAllStringIndex(s string, n int) [][]int {
	return r.Compiled().FindAllStringIndex(s, n)
}

func (r Regexp) ReplaceAll(b, with []byte) []byte { return r.Compiled().ReplaceAll(b, with) }

func (r Regexp) ReplaceAllString(s, with string) string {
	return r.Compiled().ReplaceAllString(s, with)
}

func (r Regexp) ReplaceAllStringFunc(s string, f func(string) string) string {
	return r.Compiled().ReplaceAllStringFunc(s, f)
}

func (r Regexp) SubexpIndex(name string) int { return r.Compiled().SubexpIndex(name) }
