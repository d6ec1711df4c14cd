package parse

import (
	"bytes"
	"slices"
	"time"
)

// Lines in envelopes are those of several processes, interleaved. Each source gets a sink of its own, a lane, so that
// its pieces and traces are joined apart from the others'.
const (
	maxLanes = 64 // beyond them the one that was silent longest is ended
	maxDepth = 2  // a launcher in a container
)

// each calls f for the sink and all lanes below it.
func (s *sink) each(f func(*sink)) {
	f(s)
	for _, lane := range s.lanes {
		lane.each(f)
	}
}

// route gives a line that is in an envelope to its lane. It returns false for any other line.
func (s *sink) route(line []byte) bool {
	if s.depth == maxDepth {
		return false
	}
	e, inner, ok := openEnvelope(line)
	if !ok {
		return len(s.lanes) > 0 && s.continueSyslog(line)
	}
	if e.prefix != "" && s.joiner.inText && s.lastRead == s.reads { // "1: first" in a message is no prefix
		return false
	}
	lane := s.lane(e.source)
	if e.prefix != "" && blank(inner) && !lane.joiner.open() {
		return false // nothing shows that it is a prefix
	}
	if e.journal != nil {
		if blank(inner) && lane.joiner.kindOf(inner) == other {
			return false // an empty entry is still a record
		}
		if f := s.o.file; f != nil && e.hasHeader() && e.time.IsZero() {
			e.time = f.clock.read(line[:len(e.journal.header)], true)
		}
		s.flushSilentLanes(e.time, lane)
	}
	s.settleLanes(lane)
	if lane.now, lane.reads = s.now, s.reads; lane.splitter.Idle() {
		lane.joiner.around = e.within(s.joiner.around)
	}
	if e.journal != nil {
		lane.takeEntry(inner)
		return true
	}
	lane.splitter.Feed(inner, lane.line)
	if !e.piece {
		lane.splitter.Feed([]byte{'\n'}, lane.line)
	}
	return true
}

// takeEntry takes the message of a journal entry. One of several lines is a record by itself.
func (s *sink) takeEntry(text []byte) {
	if bytes.IndexByte(text, '\n') < 0 {
		s.whole(text)
		return
	}
	s.joiner.flush()
	s.joiner.add(text, s.now)
	s.joiner.flush()
}

// continueSyslog gives a line without a header to the open syslog record before it, and reports whether it belongs there.
// journalctl indents the further lines of a message by the header's width.
func (s *sink) continueSyslog(line []byte) bool {
	lane := s.lanes[len(s.lanes)-1]
	j := &lane.joiner
	if !j.open() || !j.envelope.hasHeader() || s.joiner.open() {
		return false
	}
	j.together, lane.lastRead = lane.lastRead == s.reads, s.reads
	if width := len(j.envelope.journal.header); indent(line) >= width {
		bare := line[width:]
		if string(bare) == pythonTrace || j.kindOf(bare) != other {
			j.add(bare, s.now)
			return true
		}
	}
	if j.kindOf(line) == other {
		return false
	}
	j.add(line, s.now)
	return true
}

// flushSilentLanes ends the traces of the sources, other than next, that have long been silent at a time. In a journal, a
// process that has crashed never sends the line that would end its trace.
func (s *sink) flushSilentLanes(at time.Time, next *sink) {
	for _, lane := range s.lanes {
		if j := &lane.joiner; j.open() && lane != next && at.Sub(j.around.time) > maxTime {
			j.flush()
		}
	}
}

// lane returns the lane of a source, which becomes the last of lanes.
func (s *sink) lane(source string) *sink {
	if last := len(s.lanes) - 1; last >= 0 && s.lanes[last].source == source {
		return s.lanes[last]
	}
	var lane *sink
	if i := slices.IndexFunc(s.lanes, func(l *sink) bool { return l.source == source }); i >= 0 {
		lane = s.lanes[i]
		s.lanes = slices.Delete(s.lanes, i, i+1)
	} else {
		lane = newSink(s.o, s.emit)
		lane.source, lane.depth = source, s.depth+1
	}
	if len(s.lanes) == maxLanes {
		s.lanes[0].end()
		s.lanes = slices.Delete(s.lanes, 0, 1)
	}
	s.lanes = append(s.lanes, lane)
	return lane
}

// settleLanes gives out what the others hold before next gets a line, so that records keep the order of arrival. Only a
// trace that is under way waits.
func (s *sink) settleLanes(next *sink) {
	if next != s {
		s.settle()
	}
	for _, lane := range s.lanes {
		if lane != next {
			lane.each((*sink).settle)
		}
	}
}

func (s *sink) settle() {
	j := &s.joiner
	if underWay := j.unsure > 0 || !j.raised && (j.trace || j.python || j.telling); !underWay {
		j.flush()
	}
}
