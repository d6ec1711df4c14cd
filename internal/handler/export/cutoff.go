package export

import (
	"context"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// A cutoff excludes the old records that the log held when its export first started. A starting position could not do that,
// because the log is not sorted by time. It is saved with the cursor, so a later start excludes the same records, and no others.
// The zero value excludes none.
type cutoff struct {
	Since time.Time     `json:"since"`
	End   layout.Cursor `json:"end"` // of the log at the first start; without a journal, zero until the first commit
}

// excludes reports whether to leave out the line that ends at the given position.
func (c cutoff) excludes(line []byte, end layout.Cursor) bool {
	if end.Generation > c.End.Generation || end.Generation == c.End.Generation && end.Offset > c.End.Offset {
		return false
	}
	head, _ := jsonline.ScanHead(line)
	var t time.Time
	return t.UnmarshalText(head.Time) == nil && t.Before(c.Since)
}

// nextLine returns the next line that passes the filter and the cutoff, or io.EOF.
func (e *Exporter) nextLine(ctx context.Context, committed layout.Cursor) ([]byte, error) {
	if c := &e.state.Cutoff; !c.Since.IsZero() && c.End.Generation == 0 {
		e.mu.Lock()
		c.End = e.firstCommit
		e.mu.Unlock()
	}
	for {
		line, err := e.tail.Next(ctx, committed)
		if err != nil || !e.state.Cutoff.excludes(line, e.tail.Cursor) {
			return line, err
		}
	}
}
