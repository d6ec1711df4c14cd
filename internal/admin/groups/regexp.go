package groups

import (
	"sync"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/filter"
)

// A fastRegexp is a regular expression that runs on every record. Package regexp takes microseconds to find no match; a DFA
// takes a tenth of that.
type fastRegexp struct {
	lazyregexp.Regexp
	matchers sync.Pool // a DFA is not safe for concurrent use
}

func mustCompile(text string) *fastRegexp {
	e := &fastRegexp{Regexp: lazyregexp.New(text)}
	e.matchers.New = func() any { return filter.FastMatchFunc(e.Compiled()) }
	return e
}

// matches is a faster MatchString.
func (e *fastRegexp) matches(text string) bool {
	match := e.matchers.Get()
	defer e.matchers.Put(match)
	return match.(func([]byte) bool)(jsonline.UnsafeBytes(text))
}
