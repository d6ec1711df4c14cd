package handlerurl

import (
	"slices"

	"github.com/logbraid/logbraid/pkg/record"
)

// LogFor chooses the JSON file from which the records at a level and above are read: the first that has them all, or else
// the one that has the most. That is a file of all loggers and workers if there is one, at the lowest level. The index is
// -1 if no handler is Readable.
//
// The file for record.Trace is "the log": the collector notes it in the directory, where layout.Find finds it.
func LogFor(handlers []Spec, level record.Level) (index int) {
	if i := slices.IndexFunc(handlers, func(h Spec) bool { return h.Covers(level) }); i >= 0 {
		return i
	}
	index = -1
	var best Spec
	for i, h := range handlers {
		all, bestAll := h.Covers(record.Panic), best.Covers(record.Panic)
		if h.Readable() && (index < 0 || all && !bestAll || all == bestAll && h.Filter.Level < best.Filter.Level) {
			index, best = i, h
		}
	}
	return index
}
