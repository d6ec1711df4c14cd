package remotelog

import (
	"encoding/binary"
	"errors"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/remote"
	"github.com/logbraid/logbraid/internal/query/source"
)

// The kinds of frame.
const (
	frameRecord   = 'r' // a byte of flags, the cursor if flagCursor is set, and the line
	frameNote     = 'n'
	frameInfo     = 'i' // an informational note
	frameProgress = 'p' // bytes done and total, 8 bytes each
	framePause    = 'w' // a follower waits; 8 bytes of nanoseconds from the call to the start of its last poll

	framePosition   = 'm' // a source.Position
	frameFilterNote = 'f' // a note with Result.OnFilter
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
func appendRecordFrame(dst []byte, f source.Result) []byte {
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
func parseRecordFrame(frame remote.Frame, trailersOnly bool) (source.Result, error) {
	if frame.Kind != frameRecord || len(frame.Payload) == 0 {
		return source.Result{}, errBadFrame
	}
	flags := frame.Payload[0]
	f := source.Result{
		Line:           frame.Payload[1:],
		Match:          flags&flagMatch != 0,
		AfterGap:       flags&flagAfterGap != 0,
		FailsPrefilter: flags&flagFailsPrefilter != 0,
	}
	if flags&flagCursor != 0 {
		if len(f.Line) < cursorLen {
			return source.Result{}, errBadFrame
		}
		f.Cursor = source.Cursor{
			HeadHash:    binary.BigEndian.Uint32(f.Line),
			Offset:      int64(binary.BigEndian.Uint64(f.Line[4:])),
			EndChecksum: binary.BigEndian.Uint32(f.Line[12:]),
		}
		f.Line = f.Line[cursorLen:]
	}
	isWhole := !trailersOnly && !f.FailsPrefilter
	if isWhole && len(f.Line) <= len(jsonline.HeadOpen)+jsonline.TimeLen { // callers slice the time unchecked
		return source.Result{}, errBadFrame
	}
	return f, nil
}
