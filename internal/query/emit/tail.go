package emit

import (
	"bytes"
	"math"
	"slices"

	"github.com/logbraid/logbraid/internal/query/source"
)

// A TailBuffer applies Request.Last where a log cannot be read backwards. It keeps the last matches of one or several sources,
// each with the context from its own source. An earlier match may remain as context.
//
// Add each source's results in order, with their context. Call Flush at the end of the existing records. A follower then goes on
// adding, and every later match is shown at once.
type TailBuffer struct {
	limit   int // how many matches to keep
	context int
	show    func(source.Result) error

	held    []heldRecord
	trimAt  int // the length of held at which it is next trimmed
	flushed bool
	passing []bool // by source: its records are no longer held

	added, released *SeenSet // nil for a single source
}

type heldRecord struct {
	source.Result
	source    int
	duplicate bool // it was added before; it is held because it has a place among this source's context too
}

// NewTailBuffer returns a buffer for req.Last and req.ContextRecords. With several sources it shows each record once.
func NewTailBuffer(req source.Request, sources int, show func(source.Result) error) *TailBuffer {
	b := &TailBuffer{
		limit:   max(0, req.Last),
		context: req.ContextRecords,
		show:    show,
		passing: slices.Repeat([]bool{req.Last == 0}, sources),
	}
	if sources > 1 {
		b.added = NewSeenSet(0)
		b.released = NewSeenSet(0)
	}
	return b
}

// Add is AddFrom for a single source.
func (b *TailBuffer) Add(f source.Result) error { return b.AddFrom(0, f) }

// AddFrom takes the next result of the source with that index. A note is shown at once.
func (b *TailBuffer) AddFrom(index int, f source.Result) error {
	if f.Notice != "" {
		return b.show(f)
	}
	duplicate := !b.added.addResult(&f)
	holdsDuplicates := b.context > 0 && !b.flushed && !b.passing[index]
	switch {
	case duplicate && !holdsDuplicates:
		return nil
	case b.passing[index]:
		return b.show(f)
	}
	f.Line = bytes.Clone(f.Line)
	b.held = append(b.held, heldRecord{f, index, duplicate})
	if b.flushed && f.Match {
		return b.Flush()
	}
	if len(b.held) >= b.trimAt {
		b.trim()
	}
	return nil
}

// Flush shows the last matches with their context. Of a source without such a match it goes on holding the last records, as
// context for a match to come.
func (b *TailBuffer) Flush() error {
	b.trim()
	b.flushed = true
	b.limit = math.MaxInt
	if b.added != nil {
		b.added.Limit = MaxTrackedRuns
	}
	matches := b.matchesBySource()
	held := b.held
	b.held = nil
	for _, r := range held {
		if matches[r.source] == 0 {
			b.held = append(b.held, r)
			continue
		}
		r.AfterGap = r.AfterGap && b.passing[r.source]
		b.passing[r.source] = true
		if !b.released.addResult(&r.Result) {
			continue
		}
		if err := b.show(r.Result); err != nil {
			return err
		}
	}
	return nil
}

// trim drops the records that can no longer be shown.
func (b *TailBuffer) trim() {
	const minGrowth = 64
	b.demoteEarlyMatches()
	b.dropEarlyContext()
	b.trimAt = 2*len(b.held) + minGrowth
}

// demoteEarlyMatches turns all but the last matches into context. A duplicate remains a match if its original does.
func (b *TailBuffer) demoteEarlyMatches() {
	var kept *SeenSet
	if b.added != nil {
		kept = NewSeenSet(0)
	}
	room := b.limit
	for i, r := range slices.Backward(b.held) {
		switch {
		case !r.Match || r.duplicate:
		case room > 0:
			room--
			kept.addResult(&r.Result)
		default:
			b.held[i].Match = false
		}
	}
	for i, r := range b.held {
		if r.Match && r.duplicate {
			b.held[i].Match = kept.contains(&r.Result)
		}
	}
}

// dropEarlyContext drops what precedes the context of each source's first match, or of its next one if it has none.
func (b *TailBuffer) dropEarlyContext() {
	matches := b.matchesBySource()
	room := slices.Repeat([]int{b.context}, len(b.passing))
	for i, r := range slices.Backward(b.held) {
		switch {
		case r.Match:
			matches[r.source]--
		case matches[r.source] > 0:
		case room[r.source] > 0:
			room[r.source]--
		default:
			b.held[i].Line = nil
		}
		if r.AfterGap && matches[r.source] == 0 {
			room[r.source] = 0
		}
	}
	b.held = slices.DeleteFunc(b.held, func(r heldRecord) bool { return r.Line == nil })
}

func (b *TailBuffer) matchesBySource() []int {
	matches := make([]int, len(b.passing))
	for _, r := range b.held {
		if r.Match {
			matches[r.source]++
		}
	}
	return matches
}
