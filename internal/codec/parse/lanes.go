package parse

import (
	"bytes"
	"slices"
	"time"
)

// Lines in envelopes may come from several processes, interleaved. Each source gets a separate pipeline, called a lane, so that
// its partial lines and traces are joined independently of the others.
const (
	maxLanes     = 64 // beyond this, the least recently used lane is ended
	maxLaneDepth = 2  // a launcher in a container
)

// walk calls f for the pipeline and all lanes below it.
func (p *pipeline) walk(f func(*pipeline)) {
	f(p)
	for _, lane := range p.lanes {
		lane.walk(f)
	}
}

// route passes a line that has an envelope to its lane. It returns false for any other line.
func (p *pipeline) route(line []byte) bool {
	if p.depth == maxLaneDepth {
		return false
	}
	e, inner, ok := unwrapEnvelope(line)
	if !ok {
		return len(p.lanes) > 0 && p.continueSyslog(line)
	}
	if e.prefix != "" && p.joiner.inText && p.lastRead == p.reads { // "1: first" in a message is not a prefix
		return false
	}
	lane := p.lane(e.source)
	if e.prefix != "" && isBlank(inner) && !lane.joiner.isOpen() {
		return false // no evidence that it is a prefix
	}
	if e.journal != nil {
		if isBlank(inner) && lane.joiner.kindOf(inner) == unrelated {
			return false // an empty entry is still a record
		}
		if f := p.opts.file; f != nil && e.hasHeader() && e.time.IsZero() {
			e.time = f.timestamps.read(line[:len(e.journal.header)], true)
			f.trackLocalTime(e.time)
		}
		p.flushIdleLanes(e.time, lane)
	}
	p.flushOtherLanes(lane)
	lane.now, lane.reads = p.now, p.reads
	if lane.splitter.Idle() {
		lane.joiner.lineEnvelope = e.mergeOuter(p.joiner.lineEnvelope)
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
func (p *pipeline) handleJournalEntry(text []byte) {
	if bytes.IndexByte(text, '\n') < 0 {
		p.handleFullLine(text)
		return
	}
	p.joiner.flush()
	p.joiner.add(text, p.now)
	p.joiner.flush()
}

// continueSyslog adds a line without a header to the preceding open syslog record, if it belongs there, and reports whether
// it did. journalctl indents the continuation lines of a message by the header's width.
func (p *pipeline) continueSyslog(line []byte) bool {
	lane := p.lanes[len(p.lanes)-1]
	j := &lane.joiner
	if !j.isOpen() || !j.envelope.hasHeader() || p.joiner.isOpen() {
		return false
	}
	j.sameRead, lane.lastRead = lane.lastRead == p.reads, p.reads
	if width := len(j.envelope.journal.header); indentLen(line) >= width {
		bare := line[width:]
		if string(bare) == tracebackHeader || j.kindOf(bare) != unrelated {
			j.add(bare, p.now)
			return true
		}
	}
	if j.kindOf(line) == unrelated {
		return false
	}
	j.add(line, p.now)
	return true
}

// flushIdleLanes ends the traces of the lanes, other than next, that have been idle for more than maxJoinTime as of at. In a
// journal, a crashed process never sends the line that would end its trace.
func (p *pipeline) flushIdleLanes(at time.Time, next *pipeline) {
	for _, lane := range p.lanes {
		if j := &lane.joiner; j.isOpen() && lane != next && at.Sub(j.lineEnvelope.time) > maxJoinTime {
			j.flush()
		}
	}
}

// lane returns the lane of a source, and moves it to the end of p.lanes.
func (p *pipeline) lane(source string) *pipeline {
	if last := len(p.lanes) - 1; last >= 0 && p.lanes[last].source == source {
		return p.lanes[last]
	}
	var lane *pipeline
	if i := slices.IndexFunc(p.lanes, func(l *pipeline) bool { return l.source == source }); i >= 0 {
		lane = p.lanes[i]
		p.lanes = slices.Delete(p.lanes, i, i+1)
	} else {
		lane = newPipeline(p.opts, p.emit)
		lane.source, lane.depth = source, p.depth+1
	}
	if len(p.lanes) == maxLanes {
		p.lanes[0].end()
		p.lanes = slices.Delete(p.lanes, 0, 1)
	}
	p.lanes = append(p.lanes, lane)
	return lane
}

// flushOtherLanes emits what the other lanes have buffered before next gets a line, so that records stay in arrival order.
// Only a trace in progress stays buffered.
func (p *pipeline) flushOtherLanes(next *pipeline) {
	if next != p {
		p.flushUnlessInTrace()
	}
	for _, lane := range p.lanes {
		if lane != next {
			lane.walk((*pipeline).flushUnlessInTrace)
		}
	}
}

func (p *pipeline) flushUnlessInTrace() {
	j := &p.joiner
	traceBegun := j.isTrace || j.python || j.inException
	inProgress := j.tentativeLines > 0 || traceBegun && !j.afterException
	if !inProgress {
		j.flush()
	}
}
