package export

import (
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
)

// Resume reads the JSON file at path from a saved cursor. began is where this start of the collector began to write.
func Resume(path string, f record.Filter, saved layout.Place, began layout.Place) *reader.Tail {
	if saved.Generation == began.Generation && saved.Offset > began.Offset {
		saved = began // a power cut took the rest; what is written there now is new
	}
	return reader.NewTail(path, f, saved)
}
