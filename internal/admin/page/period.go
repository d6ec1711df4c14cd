package page

import (
	"net/http"
	"time"

	"github.com/logbraid/logbraid/internal/query/reader"
)

// periodResult is a time range. An open end is left out.
type periodResult struct {
	Since time.Time `json:"since,omitzero"`
	Until time.Time `json:"until,omitzero"`
}

// resolvePeriod returns the times that "since" and "until" mean now. A link that kept "yesterday" would drift.
func resolvePeriod(_ *http.Request, _ *reader.Log, req reader.Request) (any, error) {
	return periodResult{Since: req.Filter.Since.UTC(), Until: req.Filter.Until.UTC()}, nil
}
