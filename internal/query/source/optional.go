package source

import (
	"context"

	"github.com/logbraid/logbraid/internal/query/filter"
)

// A source implements these interfaces if it can answer with less work than a Read of everything.

// A Seeker can read next to a bookmark.
type Seeker interface {
	// NewPager returns the pager for one search.
	NewPager() Pager
}

// A Pager returns pages of one search. It is not safe for concurrent use.
type Pager interface {
	// Page returns the matches next to a bookmark. It calls resolve for the search's request at first, and after a rotation.
	Page(ctx context.Context, at PageRange, resolve func() (Request, error)) (Page, error)
}

// A PageRange selects consecutive matches.
type PageRange struct {
	From     string // the bookmark of a record, which the page excludes; "" for the end of the log, or its start with Forward
	Forward  bool
	Limit    int                     // at least 1
	Progress func(done, total int64) // replaces the request's
}

// A Page is consecutive matches, oldest first.
type Page struct {
	Records []PageRecord
	More    bool // the log continues in the page's direction, perhaps without a match; never set without Records
}

// A PageRecord is a record with its position. The bookmark survives rotation and compression.
type PageRecord struct {
	Line     []byte
	Bookmark string
}

// A HintSearcher finds the records that explain an empty result without passing on all others.
type HintSearcher interface {
	// SearchHints passes add the records from which hints would learn something.
	SearchHints(ctx context.Context, hints *filter.Hints, add func(line []byte) error) error
}
