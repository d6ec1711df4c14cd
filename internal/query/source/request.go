package source

import (
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/pkg/record"
)

// A Request holds the arguments of one read. The zero value selects all records.
type Request struct {
	Selection
	ReadOptions
	Plan
}

// A Selection decides which records a read shows. The zero value selects all.
type Selection struct {
	Filter filter.Filter
	Job    string // "last", "previous", or a job's ID or number; "" for all jobs
	// JobApps makes "last" and "previous" count only the jobs of these apps. Unlike Filter.Apps it selects no records.
	JobApps []string
	Last    int // how many of the newest matches to show; 0 for all, -1 for none
	// ContextRecords is how many records of context to show before and after each match. Context records pass the filter's time
	// range, run, apps and workers; its other conditions do not apply to them.
	ContextRecords int
}

// ReadOptions control how the selected records are read and delivered.
type ReadOptions struct {
	// Throttled limits Follow to about 5% of a processor. Follow then skips records if the log grows faster than it can read,
	// and reports the gap. For Last it searches only the newest part of a large log.
	Throttled bool
	// Unordered makes Read read several directories one after another, which is faster than merging them.
	Unordered bool
	// SkipZonesBelowLevel skips the zones in which the index shows no record of this level or higher.
	// Damage in those zones is not reported.
	SkipZonesBelowLevel record.Level
	// OmitMatchHints means that the caller produces the hints for a non-empty result itself, with [filter.NewHintsForMatches].
	OmitMatchHints bool
	// MayOmitSeq lets a read for Last start near the end of another program's file. See Result.SeqIsRelative.
	MayOmitSeq bool
	// Answer, if set, gets the notes of the read.
	Answer *Answer
	// ImplicitJob means that the user has not named Job, and so asks only for what retention has left of it.
	ImplicitJob bool
	// TimeZone is the zone that the user named, or nil. It is only for a note on another program's times.
	TimeZone *time.Location
	// Progress is called periodically with the bytes read and the total, both in stored bytes of the current source.
	Progress func(done, total int64)

	// Committed stops at the journal's last commit, and gives each record its Cursor. From, Checker and UntilJobEnd
	// require a log with one source.
	Committed bool
	From      Cursor    // resume after this record
	SkipTo    time.Time // start anywhere before the first record at or after this time
	// UntilJobEnd makes Follow return once Job has ended or died and all its records are read. It implies Committed.
	UntilJobEnd bool
	// Prefilter is a prefilter for a caller that needs every record and does its own matching. It omits nothing and only sets
	// Result.FailsPrefilter.
	Prefilter filter.Filter
	// Checker, with Committed, validates each record just before it is shown, so the caller finds the record's fields
	// in it without a second scan. It may be nil.
	Checker *jsonline.Picker

	// RetryFor is how long a follower keeps trying to reach a page that has become unavailable; 0 fails at once.
	RetryFor time.Duration
}

// A Cursor is the position after a record of one source. Unlike a [layout.Cursor] it needs no journal, because it identifies
// the file and the record by their content.
type Cursor struct {
	HeadHash    uint32 `json:"head"` // identifies the file; 0 means before all records
	Offset      int64  `json:"offset"`
	EndChecksum uint32 `json:"end"` // checksum of the end of the line
}
