package parse

import (
	"bytes"
	"slices"
	"time"
)

// Lines in envelopes may come from several processes, interleaved. Each source gets a separate sink, called a lane, so that
// its partial lines and traces are joined independently of the others.
const (
	maxLanes     = 64 // beyond this, the least recently used lane is ended
	maxLaneDepth = 2  // a launcher in a container
)

// walk calls f for the sink and all lanes below it.
func (s *sink) walk(f func(*sink)) {
	f(s)
	for _, lane := range s.lanes {
		lane.walk(f)
	}
}

// route passes a line that has an envelope to its lane. It returns false for any other line.
func (s *sink) route(line []byte) bool {
	if s.depth == maxLaneDepth {
		return false
	}
	e, inner, ok := unwrapEnvelope(line)
	if !ok {
		return len(s.lanes) > 0 && s.continueSyslog(line)
	}
	if e.prefix != "" && s.joiner.inText && s.lastRead == s.reads { // "1: first" in a message is not a prefix
		return false
	}
	lane := s.lane(e.source)
	if e.prefix != "" && isBlank(inner) && !lane.joiner.isOpen() {
		return false // no evidence that it is a prefix
	}
	if e.journal != nil {
		if isBlank(inner) && lane.joiner.kindOf(inner) == unrelated {
			return false // an empty entry is still a record
		}
		if f := s.opts.file; f != nil && e.hasHeader() && e.time.IsZero() {
			e.time = f.timestamps.read(line[:len(e.journal.header)], true)
			f.trackLocalTime(e.time)
		}
		s.flushIdleLanes(e.time, lane)
	}
	s.flushOtherLanes(lane)
	lane.now, lane.reads = s.now, s.reads
	if lane.splitter.Idle() {
		lane.joiner.lineEnvelope = e.mergeOuter(s.joiner.lineEnvelope)
	}
	if e.journal != nil {
		lane.handleJournalEntry(inner)
		return true
	}
	lane.splitter.Feed(inner, lane.handleLine)
	if !e.partial {
		lane.splitter.Feed([]byte{'\n'}, lane.handleLine)
	}
	return true
}

// handleJournalEntry takes the message of a journald entry. A multi-line message is a record by itself.
func (s *sink) handleJournalEntry(text []byte) {
	if bytes.IndexByte(text, '\n') < 0 {
		s.handleFullLine(text)
		return
	}
	s.joiner.flush()
	s.joiner.add(text, s.now)
	s.joiner.flush()
}

// continueSyslog adds a line without a header to the preceding open syslog record, if it belongs there, and reports whether
// it did. journalctl indents the continuation lines of a message by the header's width.
func (s *sink) continueSyslog(line []byte) bool {
	lane := s.lanes[len(s.lanes)-1]
	j := &lane.joiner
	if !j.isOpen() || !j.envelope.hasHeader() || s.joiner.isOpen() {
		return false
	}
	j.sameRead, lane.lastRead = lane.lastRead == s.reads, s.reads
	if width := len(j.envelope.journal.header); indentLen(line) >= width {
		bare := line[width:]
		if string(bare) == tracebackHeader || j.kindOf(bare) != unrelated {
			j.add(bare, s.now)
			return true
		}
	}
	if j.kindOf(line) == unrelated {
		return false
	}
	j.add(line, s.now)
	return true
}

// flushIdleLanes ends the traces of the lanes, other than next, that have been idle for more than maxJoinTime as of at. In a
// journal, a crashed process never sends the line that would end its trace.
func (s *sink) flushIdleLanes(at time.Time, next *sink) {
	for _, lane := range s.lanes {
		if j := &lane.joiner; j.isOpen() && lane != next && at.Sub(j.lineEnvelope.time) > maxJoinTime {
			j.flush()
		}
	}
}

// lane returns the lane of a source, and moves it to the end of s.lanes.
func (s *sink) lane(source string) *sink {
	if last := len(s.lanes) - 1; last >= 0 && s.lanes[last].source == source {
		return s.lanes[last]
	}
	var lane *sink
	if i := slices.IndexFunc(s.lanes, func(l *sink) bool { return l.source == source }); i >= 0 {
		lane = s.lanes[i]
		s.lanes = slices.Delete(s.lanes, i, i+1)
	} else {
		lane = newSink(s.opts, s.emit)
		lane.source, lane.depth = source, s.depth+1
	}
	if len(s.lanes) == maxLanes {
		s.lanes[0].end()
		s.lanes = slices.Delete(s.lanes, 0, 1)
	}
	s.lanes = append(s.lanes, lane)
	return lane
}

// flushOtherLanes emits what the other lanes have buffered before next gets a line, so that records stay in arrival order.
// Only a trace in progress stays buffered.
func (s *sink) flushOtherLanes(next *sink) {
	if next != s {
		s.flushUnlessInTrace()
	}
	for _, lane := range s.lanes {
		if lane != next {
			lane.walk((*sink).flushUnlessInTrace)
		}
	}
}

func (s *sink) flushUnlessInTrace() {
	j := &s.joiner
	traceBegun := j.isTrace || j.python || j.inException
	inProgress := j.tentativeLines > 0 || traceBegun && !j.afterException
	if !inProgress {
		j.flush()
	}
}
