package encode

import (
	"math"
	"slices"
	"strings"
)

// A Prefix holds leading fields that are encoded once and shared by many records, as slog's WithAttrs and WithGroup require.
// It is immutable and safe for concurrent use.
type Prefix struct {
	text               []byte
	names              []string
	groups             []group // offsets within text
	skip               int
	err, stack, caller []byte
	found              []byte
}

// NewPrefix returns parent, which may be nil, followed by what build adds to the Line that it is
// given: fields, groups that it opens and leaves open, Err, Stack.
func NewPrefix(parent *Prefix, build func(*Line)) *Prefix {
	l := GetLine()
	defer l.Free()
	l.reset()
	l.buf = append(l.buf, '"') // the last byte of a head, so that the first key gets a comma
	l.Prefix(parent)
	build(l)
	p := &Prefix{
		text: slices.Clone(l.buf[1:]), names: slices.Clone(l.names), groups: slices.Clone(l.groups), skip: l.skip,
		err: slices.Clone(l.err), stack: slices.Clone(l.stack), caller: slices.Clone(l.caller), found: slices.Clone(l.found),
	}
	for i, name := range p.names {
		p.names[i] = strings.Clone(name)
	}
	for i := range p.groups {
		p.groups[i].start--
	}
	return p
}

// Prefix adds p's fields and opens its groups. It must be called right after Start. nil adds nothing.
func (l *Line) Prefix(p *Prefix) {
	if p == nil {
		return
	}
	l.prefix = p
	if len(p.groups) > 0 {
		l.cache.same = math.MinInt // disables the cache, which only holds keys outside groups
	}
	at := len(l.buf)
	l.buf = append(l.buf, p.text...)
	l.names = append(l.names[:0], p.names...)
	l.groups = append(l.groups, p.groups...)
	for i := range l.groups {
		l.groups[i].start += at
	}
	l.skip = p.skip
	l.err, l.stack, l.caller = append(l.err, p.err...), append(l.stack, p.stack...), append(l.caller, p.caller...)
	l.found = append(l.found, p.found...)
	if len(l.names) > indexFrom {
		l.buildIndex()
	}
}
