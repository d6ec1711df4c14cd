package parse

import (
	"bytes"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// A FileParser may start in the middle of a file, and still gives the records of a whole read. It starts at a line that begins a
// record whatever precedes it. A few rules also depend on what the file has shown before, such as whether it has had prints. If such
// a rule would decide a line, a second parser reads the skipped text from its beginning, until it has the answer.
//
// The sources of lines in envelopes are the exception, since each may have a trace in progress. See HasEnvelopes.

// maxProbes bounds the lines that FindRecordStart parses. Some files have no line at which a FileParser can start.
const maxProbes = 100

// FindRecordStart returns the first line in text at which a FileParser can start, and its offset. The line is nil if there is none.
// text may begin and end within a line.
func FindRecordStart(text []byte) (line []byte, offset int) {
	mayBeAnnounced := true // by a colon at the end of the line before
	linesSinceTrace, probes := 0, 0
	for whole := range bytes.Lines(text) {
		line = withoutColours(bytes.TrimRight(whole, "\r\n"))
		linesSinceTrace++
		switch {
		case isBlank(line), !hasSuffix(whole, "\n"):
		case offset == 0, mayBeInTrace(line), beginsException(line):
			linesSinceTrace = 0
		case mayBeAnnounced, probes == maxProbes:
		case linesSinceTrace > maxTextLines, hasLevelOrTime(line): // any other line, even JSON, may be the text of an exception
			if isDatedRecord(line) {
				return line, offset
			}
			probes++
		}
		mayBeAnnounced = hasSuffix(line, ":") || offset == 0 && isBlank(line)
		offset += len(whole)
	}
	return nil, 0
}

func hasLevelOrTime(line []byte) bool {
	h := readFileLineHead(line)
	return h.level != 0 || h.hasTime
}

// isDatedRecord reports whether a line has a timestamp of its own, and is in no envelope. A line that begins with a name and a colon
// does not count, because it may be the exception after Python's frames, or the second line of java.util.logging.
func isDatedRecord(line []byte) bool {
	name := nameBeforeColon(line)
	beginsWithName := len(name) > 0 && !jsonline.IsDigit(name[0])
	stamp, _ := cutStamp(line, true)
	if beginsWithName || !stamp.IsZero() || bytes.ContainsAny(line, "\x00\r\x1b") {
		return false
	}
	now := time.Now()
	probe := NewFileParser(func() time.Time { return now }, func([]byte) {})
	probe.arrays.state = withoutRows
	probe.Feed(line)
	probe.End()
	return probe.HasTimestamp() && !probe.HasEnvelopes()
}

// StartAt prepares a new FileParser for text that begins with first, a result of FindRecordStart. The parser calls readSkipped for
// each next piece of the text before that line, as far as it needs them. An empty piece is the end.
func (f *FileParser) StartAt(first []byte, readSkipped func() []byte) {
	f.arrays.state = withoutRows
	j := &f.pipeline.joiner
	j.skipped = &skippedText{read: readSkipped, parser: NewFileParser(f.timestamps.modTime, func([]byte) {})}
	j.skipped.parser.joinsOnly = true
	if j.readHead(first).level == 0 && !j.hasPrints() {
		j.inAnnouncedText = j.skipped.readAll().inAnnouncedText
	}
}

// HasEnvelopes reports whether any line was wrapped by a container runtime, a launcher or syslog. After StartAt, the records
// of such lines may differ from those of a whole read.
func (f *FileParser) HasEnvelopes() bool { return len(f.pipeline.subpipelines) > 0 }

// skippedText is the text before a FileParser's start. It is nil if there is none.
type skippedText struct {
	read   func() []byte // nil at the end
	parser *FileParser
}

// noHistory is the state of a joiner that has had no line. It is never changed.
var noHistory joiner

// readUntil parses on until found is true or the text ends, and returns the state there.
func (s *skippedText) readUntil(found func(*joiner) bool) *joiner {
	if s == nil {
		return &noHistory
	}
	j := &s.parser.pipeline.joiner
	for s.read != nil && !found(j) {
		piece := s.read()
		s.parser.Feed(piece)
		if len(piece) == 0 {
			s.parser.End()
			s.read = nil
		}
	}
	return j
}

// readAll returns the state at the end of the text.
func (s *skippedText) readAll() *joiner { return s.readUntil(func(*joiner) bool { return false }) }

// hasPrints is hasRawOutput for the whole stream. It may read much of a file, so a rule asks it last.
func (j *joiner) hasPrints() bool {
	return j.hasRawOutput || j.skipped.readUntil(func(earlier *joiner) bool { return earlier.hasRawOutput }).hasRawOutput
}

// recallLoggers adds what the skipped text shows about the names of loggers.
func (j *joiner) recallLoggers() {
	showsLoggers := func(earlier *joiner) bool {
		return earlier.hasLoggers || earlier.loggerCandidateCount+j.loggerCandidateCount >= minLoggerCandidates
	}
	earlier := j.skipped.readUntil(showsLoggers)
	j.hasLoggers = showsLoggers(earlier)
	j.sawLineWithoutLogger = j.sawLineWithoutLogger || earlier.sawLineWithoutLogger
}
