package source

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// PollEvery is a follower's pause at the end of the log.
const PollEvery = 100 * time.Millisecond

// A Sink receives the results of [Source.Read]. Show and Skipped are required.
type Sink struct {
	Show    func(Result) error
	Wait    func(time.Duration) error // pauses a follower; nil if the read ends at the end of the log
	Skipped *SkipCounts

	NewBatch func() Batch // if set, the source may add matches to batches instead of showing them
	Serial   bool         // no parallel search, because many reads run at once
	Arrivals *Arrivals    // set by a merge that follows

	// Mark, if set, gets a position before the first record, and then every megabyte or so. A source without positions ignores it.
	Mark func(Position) error
}

// A Result is a matching record, a context record, or a note.
type Result struct {
	Line     []byte // without its newline; valid during the call only
	Match    bool   // false for a context record
	AfterGap bool   // with Request.ContextRecords: records were omitted between the previous one and this one
	Cursor   Cursor // with Request.Committed: the cursor after this record
	// FailsPrefilter means that the record cannot pass the request's Prefilter. One that is not ruled out may still fail it.
	// If it is set, Line may be only the record's trailer.
	FailsPrefilter bool
	// RunScope, unless empty, names the server within which the record's run is unique.
	RunScope string
	// FromText means that the record was parsed from another program's text in this read; see [Result.IsExported].
	FromText bool
	// SeqIsRelative means that the read has not counted the records of another program's file from its start. A seq that the
	// read has given to a record then only orders it; see [Result.ExportedLine].
	SeqIsRelative bool

	// Notice is a note for the user: that records were skipped here, or why none matched. If it is set, Line is nil.
	Notice string
	// Informational means that Notice only explains something, such as how the time range was interpreted. No requested record was skipped.
	Informational bool
	// OnConnection means that an informational Notice is about a retry.
	OnConnection bool
	// OnFilter means that Notice sums up what the filter has met, such as values that it could not compare.
	OnFilter bool
}

// IsExported reports whether the record, whose trailer is tail, is from an export of another program's text. Its run and seq then do
// not identify it: the run derives from a path, which may have had other texts.
func (r *Result) IsExported(tail *jsonline.Trailer) bool { return !r.FromText && HasExternalRun(tail) }

// ExportedLine returns Line without a relative seq, which would name another record in any other read.
func (r *Result) ExportedLine() []byte {
	if !r.SeqIsRelative {
		return r.Line
	}
	if tail, ok := jsonline.ScanTrailer(r.Line); !ok || !HasExternalRun(&tail) {
		return r.Line
	}
	line, _, _ := bytes.CutLast(r.Line, []byte(`,"seq":`))
	return append(slices.Clip(line), '}')
}

// A Batch collects the matches in one range of the log. Several batches are filled concurrently, each by one goroutine.
type Batch interface {
	// Add takes a record of which only the start and end were validated, and reports whether it is valid. It must not retain
	// line.
	Add(line []byte) (valid bool)
	// Flush delivers the added records and empties the batch. The goroutine that reads the log calls it, in log order.
	Flush() error
}

// Arrivals tell a merge how current a followed source is. A file is polled whenever Sink.Wait returns, and leaves them alone. A
// page reports its end at its own pace.
type Arrivals struct {
	Reported bool      // the source keeps the times below
	Record   time.Time // when the latest record arrived
	End      time.Time // all records that were written before this time have arrived
	Awaited  bool      // set by the merge: it cannot go on before the source's next report
	Down     bool      // the source is unreachable, so the merge does not wait for it
}

// SkipCounts counts the lines that are not records.
type SkipCounts struct {
	Invalid int `json:"invalid,omitempty"`
	TooLong int `json:"too_long,omitempty"`
}

// MoveFrom adds from's counts to s, and resets from.
func (s *SkipCounts) MoveFrom(from *SkipCounts) {
	s.Invalid, s.TooLong, *from = s.Invalid+from.Invalid, s.TooLong+from.TooLong, SkipCounts{}
}

// Notes describes the counts.
func (s SkipCounts) Notes() (notes []string) {
	add := func(n int, why string) {
		if n == 1 {
			notes = append(notes, "1 line skipped: "+why)
		} else if n > 1 {
			notes = append(notes, fmt.Sprintf("%d lines skipped: %s", n, why))
		}
	}
	add(s.Invalid, "not a JSON record in UTF-8 with a valid time and level")
	add(s.TooLong, fmt.Sprintf("longer than %d MiB", layout.MaxLineLen>>20))
	return notes
}

// ShowHints shows each note as an informational Result.
func ShowHints(show func(Result) error, notes []string) error {
	for _, note := range notes {
		if err := ShowInfo(show, note); err != nil {
			return err
		}
	}
	return nil
}

// ShowNotes shows each note as a Result that fails the answer.
func ShowNotes(show func(Result) error, notes []string) error {
	for _, note := range notes {
		if err := show(Result{Notice: note}); err != nil {
			return err
		}
	}
	return nil
}

// ShowInfo shows an informational note, unless it is empty.
func ShowInfo(show func(Result) error, note string) error {
	if note == "" {
		return nil
	}
	return show(Result{Notice: note, Informational: true})
}
