package export

import (
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
)

// Resume returns a Tail that reads the JSON file at path from a saved cursor. began is the position at which the current
// collector started writing.
func Resume(path string, f record.Filter, saved layout.Place, began layout.Place) *reader.Tail {
	if saved.Generation == began.Generation && saved.Offset > began.Offset {
		saved = began // a power loss truncated the file, so everything after began is new
	}
	return reader.NewTail(path, f, saved)
}
