package aggregate

import (
	"slices"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/pkg/record"
)

// ownLevel returns the level from which logbraid's own records count in an aggregate (I18). All count if the filter names the
// logger or app logbraid. Warnings and errors count if the question is about levels or selects by content, since a count of errors
// must not omit a worker's death.
func (q *Query) ownLevel(f filter.Filter) record.Level {
	readsLevel := slices.ContainsFunc(q.terms, func(t term) bool { return t.field == "level" || t.condition != nil })
	switch {
	case f.Names(wire.OwnLogger):
		return record.Trace
	case readsLevel || f.Level != 0 || f.Expr != nil || f.Grep != nil:
		return record.Warn
	}
	return record.Panic + 1
}

// levelIfOwn returns the level of a record of logbraid's own, and 0 for any other.
func levelIfOwn(line []byte) record.Level {
	if head, ok := jsonline.ScanHead(line); ok && string(head.Logger) == wire.OwnLogger {
		return record.Level(head.Level)
	}
	return 0
}
