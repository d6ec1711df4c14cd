package reader

import (
	"encoding/binary"
	"errors"
	"time"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/remote"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// The calls that a page answers, with their results. All but the first are methods of one Source. Other versions make and
// answer them, so a new argument must be omitted while it is unused.
const (
	callSources     = "sources"     // []sourceInfo
	callCaveats     = "caveats"     // fileNotes
	callRecords     = "records"     // frames, then skippedLines
	callHints       = "hints"       // frames
	callJobs        = "jobs"        // jobList
	callJob         = "job"         // jobList
	callJobID       = "job-id"      // string
	callJobBefore   = "job-before"  // string
	callJobRanges   = "job-ranges"  // jobTable
	callFingerprint = "fingerprint" // string
)

// The codes of the errors that callers distinguish.
const (
	codeNoLog = "no-log"
	codeNoJob = "no-job"
	codeStop  = "stop"
)

// callArguments are the arguments of all calls.
type callArguments struct {
	Source    string               `json:"source,omitempty"` // a sourceInfo.Path; the page only compares it
	Job       string               `json:"job,omitempty"`
	PickedJob string               `json:"picked_job,omitempty"`
	Hints     filter.PortableHints `json:"hints,omitzero"`

	// The rest is a Request, for callRecords. callJobs takes SkipTo and Last as its JobWindow, which older pages ignore.
	Filter         filter.Portable `json:"filter,omitzero"`
	Prefilter      filter.Portable `json:"prefilter,omitzero"`
	Last           int             `json:"last,omitempty"`
	ContextRecords int             `json:"context,omitempty"`
	Follow         bool            `json:"follow,omitempty"`
	Throttled      bool            `json:"throttled,omitempty"`
	Committed      bool            `json:"committed,omitempty"`
	From           Cursor          `json:"from,omitzero"`
	SkipTo         time.Time       `json:"skip_to,omitzero"`
	UntilJobEnd    bool            `json:"until_job_end,omitempty"`
	AroundTime     time.Time       `json:"around_time,omitzero"`
	AroundSeq      uint64          `json:"around_seq,omitempty"`
	UseEstimate    bool            `json:"use_estimate,omitempty"`
	SkipValidation bool            `json:"skip_validation,omitempty"`
	TrailersOnly   bool            `json:"trailers_only,omitempty"`
}

// maxRemoteContext bounds the records that a page holds for one reader.
const maxRemoteContext = 1000

type sourceInfo struct {
	Path         string             `json:"path"`
	Dir          string             `json:"dir"`
	Name         string             `json:"name"`
	Handler      layout.FileHandler `json:"handler"`
	NamedByUser  bool               `json:"named,omitempty"`
	External     bool               `json:"external,omitempty"`
	Parts        []verdict.Part     `json:"parts,omitempty"`
	SeveralHosts bool               `json:"several_hosts,omitempty"`
}

// fileNotes are the caveats that need a source's files.
type fileNotes struct {
	TextCopy     string `json:"text_copy,omitempty"`
	Unrecognized string `json:"unrecognized,omitempty"`
	Truncated    string `json:"truncated,omitempty"`
	Undelivered  string `json:"undelivered,omitempty"`
}

type skippedLines struct {
	Invalid int `json:"invalid,omitempty"`
	TooLong int `json:"too_long,omitempty"`
}

type jobList struct {
	Jobs  []portableJob `json:"jobs"`
	Notes []string      `json:"notes,omitempty"`
}

type portableJob struct {
	Job
	LatestEnd time.Time `json:"latest_end"`
	StartApp  string    `json:"start_app,omitempty"`
}

// The kinds of frame.
const (
	frameRecord   = 'r' // a byte of flags, the cursor if flagCursor is set, and the line
	frameNote     = 'n'
	frameInfo     = 'i' // an informational note
	frameProgress = 'p' // bytes done and total, 8 bytes each
	framePause    = 'w' // a follower waits; 8 bytes of nanoseconds from the call to the start of its last poll
)

const (
	flagMatch = 1 << iota
	flagAfterGap
	flagFailsPrefilter
	flagCursor // head hash, offset and checksum: 4, 8 and 4 bytes

	cursorLen   = 16
	progressLen = 16
	pauseLen    = 8
)

var errBadFrame = errors.New("the answer has an invalid frame")

// appendRecordFrame appends the payload of a frameRecord.
func appendRecordFrame(dst []byte, f Result) []byte {
	flag := func(flag byte, set bool) byte {
		if set {
			return flag
		}
		return 0
	}
	hasCursor := f.Cursor.Offset > 0
	flags := flag(flagMatch, f.Match) | flag(flagAfterGap, f.AfterGap)
	flags |= flag(flagFailsPrefilter, f.FailsPrefilter) | flag(flagCursor, hasCursor)
	dst = append(dst, flags)
	if hasCursor {
		dst = binary.BigEndian.AppendUint32(dst, f.Cursor.HeadHash)
		dst = binary.BigEndian.AppendUint64(dst, uint64(f.Cursor.Offset))
		dst = binary.BigEndian.AppendUint32(dst, f.Cursor.EndChecksum)
	}
	return append(dst, f.Line...)
}

// parseRecordFrame decodes a frameRecord. trailersOnly is the request's.
func parseRecordFrame(frame remote.Frame, trailersOnly bool) (Result, error) {
	if frame.Kind != frameRecord || len(frame.Payload) == 0 {
		return Result{}, errBadFrame
	}
	flags := frame.Payload[0]
	f := Result{
		Line:           frame.Payload[1:],
		Match:          flags&flagMatch != 0,
		AfterGap:       flags&flagAfterGap != 0,
		FailsPrefilter: flags&flagFailsPrefilter != 0,
	}
	if flags&flagCursor != 0 {
		if len(f.Line) < cursorLen {
			return Result{}, errBadFrame
		}
		f.Cursor = Cursor{
			HeadHash:    binary.BigEndian.Uint32(f.Line),
			Offset:      int64(binary.BigEndian.Uint64(f.Line[4:])),
			EndChecksum: binary.BigEndian.Uint32(f.Line[12:]),
		}
		f.Line = f.Line[cursorLen:]
	}
	isWhole := !trailersOnly && !f.FailsPrefilter
	if isWhole && len(f.Line) <= len(jsonline.HeadOpen)+jsonline.TimeLen { // callers slice the time unchecked
		return Result{}, errBadFrame
	}
	return f, nil
}
