package source

import "time"

// A Plan is the part of a [Request] that the packages of internal/query fill in for a source. Their callers do not set it.
type Plan struct {
	Marked         *MarkedJob // see JobMark.Request
	PickedJob      string     // see Target
	Resume         Position   // continue the same request from here
	Ref            Ref        // the record that Log.Around searches for
	UseEstimate    bool       // start near an estimate of Ref's position
	SkipValidation bool       // the caller parses the lines, so they need no validation
	TrailersOnly   bool       // the caller needs only the trailer of each line
	// OnlyFields, unless empty, lets a source omit other fields from a line. Its head and trailer stay, and so does all of a
	// damaged line or of a record that may be an ending.
	OnlyFields []string
}

// A Ref identifies one record.
type Ref struct {
	Time time.Time // a hint for where to search first
	Run  string
	Seq  uint64
}

// A Position is the state of a read between two results. Only the source that made it can interpret it. A read that resumes there
// gives the results that followed it, or a note for those that were deleted, or fails with [ErrCannotResume].
type Position []byte
