package parse

import "slices"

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
	if !ok || e.prefix != "" && s.joiner.inText && s.lastRead == s.reads { // "1: first" in a message is no prefix
		return false
	}
	lane := s.lane(e.source)
	if e.prefix != "" && blank(inner) && !lane.joiner.open() {
		return false // nothing shows that it is a prefix
	}
	s.settleLanes(lane)
	if lane.now, lane.reads = s.now, s.reads; lane.splitter.Idle() {
		lane.joiner.around = e.within(s.joiner.around)
	}
	lane.splitter.Feed(inner, lane.line)
	if !e.piece {
		lane.splitter.Feed([]byte{'\n'}, lane.line)
	}
	return true
}

// lane returns the lane of a source, which becomes the last of lanes.
func (s *sink) lane(source string) *sink {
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
