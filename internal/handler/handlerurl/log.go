package handlerurl

import (
	"slices"

	"github.com/logbraid/logbraid/pkg/record"
)

// BestJSONHandler returns the index of the JSON handler from which to read the records at a level and above. It chooses the first
// handler that gets all of them. Failing that, it prefers one without logger, app or worker filters, and then the lowest
// level. It returns -1 if no handler writes a single JSON file.
//
// The file for record.Trace is "the log": the collector records its name in the directory, for layout.FindMainLog.
func BestJSONHandler(handlers []Spec, level record.Level) (index int) {
	if i := slices.IndexFunc(handlers, func(h Spec) bool { return h.IsFullJSONLogAt(level) }); i >= 0 {
		return i
	}
	index = -1
	var best Spec
	for i, h := range handlers {
		all, bestAll := h.IsFullJSONLogAt(record.Panic), best.IsFullJSONLogAt(record.Panic)
		lessFiltered := all && !bestAll
		lowerLevel := all == bestAll && h.Filter.Level < best.Filter.Level
		better := index < 0 || lessFiltered || lowerLevel
		if h.IsSingleJSONFile() && better {
			index, best = i, h
		}
	}
	return index
}
