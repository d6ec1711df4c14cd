package page

import (
	"errors"
	"net/http"

	"github.com/logbraid/logbraid/internal/base/english"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/reader"
)

// maxHintRecords is how many of the newest records a live page searches for the names in its filters.
const maxHintRecords = 10_000

var errHintsDone = errors.New("all names were found")

// hintsResult has the notes on a live page's filters, such as a misspelt field.
type hintsResult struct {
	Notes   []string `json:"notes"`
	Settled bool     `json:"settled"` // the filters fit the records, so there is no need to ask again
}

// liveHints checks the filters against the newest records. The history gets these notes with its count, from the whole log.
// The parameter "matched" says that a record has passed the filters.
func liveHints(r *http.Request, log *reader.Log, req reader.Request) (any, error) {
	hints := filter.NewHints(req.Filter)
	if r.URL.Query().Has("matched") {
		hints = filter.NewHintsForMatches(req.Filter)
	}
	if !log.AllExternal() {
		hints.MarkJobFieldPresent()
	}
	var read uint64
	skipped := false
	newest := reader.Request{
		Selection:   reader.Selection{Last: maxHintRecords},
		ReadOptions: reader.ReadOptions{Throttled: true, Progress: req.Progress},
	}
	err := log.Read(r.Context(), newest, func(f reader.Result) error {
		if f.Notice != "" {
			skipped = skipped || !f.Informational
			return nil
		}
		read++
		hints.Add(f.Line)
		if hints.Done() {
			return errHintsDone
		}
		return nil
	})
	if err != nil && !errors.Is(err, errHintsDone) {
		return nil, err
	}
	notes := append([]string{}, hints.Notes()...)
	partial := skipped || read >= maxHintRecords
	if partial && len(notes) > 0 {
		notes = append(notes, "only the newest "+text.FormatCount(read)+english.Plural(read, " record was checked", " records were checked"))
	}
	return hintsResult{Notes: notes, Settled: read > 0 && len(notes) == 0}, nil
}
