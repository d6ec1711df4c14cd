package groups

import (
	"sync"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/filter"
)

// An expression is a regular expression that each record is tried against. Package regexp takes microseconds to find no match;
// a DFA takes a tenth of that.
type expression struct {
	lazyregexp.Regexp
	matchers sync.Pool // a DFA is for one goroutine
}

func mustCompile(text string) *expression {
	e := &expression{Regexp: lazyregexp.New(text)}
	e.matchers.New = func() any { return filter.FastMatch(e.Compiled()) }
	return e
}

// in answers as MatchString does.
func (e *expression) in(text string) bool {
	match := e.matchers.Get()
	defer e.matchers.Put(match)
	return match.(func([]byte) bool)(jsonline.Bytes(text))
}
