package parse

import (
	"cmp"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/base/guard"
	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/pkg/record"
)

// A sink converts bytes into records:
//
//	bytes -> splitter -> lines -> joiner -> blocks -> records
type sink struct {
	opts          Options
	emit          func(*encode.Line)
	splitter      Splitter
	joiner        joiner
	now           time.Time    // arrival of the current bytes
	longLineLevel record.Level // of the long line that is being emitted in parts

	reads, lastRead int // the number of reads, and the one that delivered the joiner's last line
	unfinished      previewState
	nestedBars      nestedBars
	lanes           []*sink // one for each source whose lines come in envelopes
	source          string  // of a lane
	depth           int     // of a lane
}

func newSink(o Options, emit func(*encode.Line)) *sink {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.TraceWait <= 0 {
		o.TraceWait = defaultTraceWait
	}
	if o.emitting == nil {
		emitting, toCaller := new(bool), emit
		o.emitting, emit = emitting, func(l *encode.Line) {
			*emitting = true
			toCaller(l)
			*emitting = false
		}
	}
	s := &sink{opts: o, emit: emit, splitter: Splitter{MaxRecord: o.MaxRecord, MaxObject: o.MaxObject, Terminal: !o.Plain}}
	s.joiner = joiner{maxBytes: o.MaxRecord / 2, traceWait: o.TraceWait, sink: s, stderr: o.Level >= record.Warn, delimitsCrashes: o.DelimitsCrashes,
		fromFile: o.file != nil}
	return s
}

// runGuarded calls parse, and reports false if it panicked. A panic in emit passes through: that is the publisher's or the
// user's code.
func (s *sink) runGuarded(parse func()) (ok bool) {
	defer func() {
		if !ok && !*s.opts.emitting {
			_ = guard.Report(recover())
		}
	}()
	parse()
	return true
}

// emitRaw emits text without parsing it. part is 0 unless text is a part of an overlong line.
func (s *sink) emitRaw(text []byte, level record.Level, part int) {
	if isBlank(text) {
		return
	}
	l := encode.GetLine()
	l.Start(s.timeOf(s.now), level, s.opts.Logger, unsafeString(toValidUTF8(text)))
	if part > 0 {
		l.Int("part", int64(part))
	}
	s.emit(l)
}

func (s *sink) feed(b []byte) {
	s.now = s.opts.Now()
	if s.splitter.Idle() { // otherwise a write was cut between two reads
		s.reads++
	}
	s.splitter.Feed(b, s.handleLine)
	// Nothing is read while emit blocks, so that time must not count towards the timeouts.
	fed := s.opts.Now()
	s.walk(func(lane *sink) {
		if j := &lane.joiner; j.isOpen() {
			j.confirmedAt = j.confirmedAt.Add(fed.Sub(s.now))
		}
	})
	s.unfinished.observeRead(len(b), fed, len(s.splitter.buf) > 0)
}

// deadline returns when to call expire if nothing is fed before then. It reports false if nothing is waiting.
func (s *sink) deadline() (time.Time, bool) {
	due := s.unfinished.deadline()
	s.walk(func(lane *sink) {
		if j := &lane.joiner; j.isOpen() && (due.IsZero() || j.deadline().Before(due)) {
			due = j.deadline()
		}
		if bars := lane.nestedBars.timing.deadline(); !bars.IsZero() && (due.IsZero() || bars.Before(due)) {
			due = bars
		}
	})
	return due, !due.IsZero()
}

// expire emits whatever has the earliest deadline.
func (s *sink) expire() {
	due, ok := s.deadline()
	s.walk(func(lane *sink) {
		if j := &lane.joiner; j.isOpen() && !j.deadline().After(due) {
			j.closeBlock()
		}
		if ok && due.Equal(lane.nestedBars.timing.deadline()) {
			lane.runGuarded(lane.previewBars)
		}
	})
	if ok && due.Equal(s.unfinished.deadline()) {
		s.runGuarded(s.preview)
	}
}

// oldestPending returns the arrival time of the oldest complete line that has not been emitted.
func (s *sink) oldestPending() (oldest time.Time, ok bool) {
	s.walk(func(lane *sink) {
		if j := &lane.joiner; j.isOpen() && (!ok || j.at.Before(oldest)) {
			oldest, ok = j.at, true
		}
	})
	return oldest, ok
}

// end emits everything that is buffered.
func (s *sink) end() {
	s.splitter.Flush(s.handleLine)
	for _, lane := range s.lanes {
		lane.end()
	}
	s.runGuarded(s.endAllBars)
	s.joiner.endText()
	s.joiner.flush()
}

// handleFullLine takes a complete line that is to be parsed.
func (s *sink) handleFullLine(line []byte) {
	if s.isNestedBarLine(line) {
		line = s.consumeNestedBars(line)
		s.nestedBars.row++
		if line == nil {
			return
		}
	}
	if hasPrefix(line, byteOrderMark) && isWrapped(line[len(byteOrderMark):]) {
		line = line[len(byteOrderMark):]
	}
	if mayBeRFC3339(line) {
		s.handleTimestamped(line)
	} else {
		s.dispatch(line)
	}
}

// dispatch passes a line to its lane or to the joiner.
func (s *sink) dispatch(line []byte) {
	if bar, after := cutBar(line); after != nil {
		s.joiner.add(bar, s.now)
		line = after
	}
	if s.route(line) {
		return
	}
	s.flushOtherLanes(s)
	s.joiner.sameRead, s.lastRead = s.lastRead == s.reads, s.reads
	s.joiner.add(line, s.now)
}

// handleLine takes a line from the splitter, or, if part > 0, that part of an overlong line.
func (s *sink) handleLine(line []byte, part int) {
	if s.unfinished.finish(line) {
		return
	}
	if !s.opts.Plain {
		line = withoutColours(line)
		if part == 0 && s.runGuarded(func() { s.handleFullLine(line) }) {
			return
		}
	}
	s.joiner.flush()
	if part <= 1 {
		s.longLineLevel = 0
	}
	if part == 1 && !s.opts.Plain {
		s.runGuarded(func() { s.longLineLevel = levelOfStart(line) })
	}
	s.emitRaw(line, cmp.Or(s.longLineLevel, s.opts.Level), part)
}

// timeOf returns the time for a record without a timestamp.
func (s *sink) timeOf(arrival time.Time) time.Time {
	if s.opts.file != nil {
		return s.opts.file.fallbackTime()
	}
	return arrival
}

// levelOfStart returns the level of a line, given only its beginning.
func levelOfStart(line []byte) record.Level {
	line = withoutLeadingControls(line)
	if hasPrefix(line, "{") {
		return levelOfObject(line)
	}
	return readHead(line).level
}

// handleBlock takes the lines of one record from the joiner.
func (s *sink) handleBlock(b *block) {
	if !s.runGuarded(func() { s.parseBlock(b) }) {
		s.emitRaw(slices.Concat(b.message, b.rest), cmp.Or(b.head.level, s.opts.Level), b.part)
	}
}

func (s *sink) parseBlock(b *block) {
	if b.envelope.hasHeader() {
		restored := *b // the joiner needs the original for later parts
		restored.restoreHeader()
		b = &restored
	}
	var request fileAccessEntry
	if f := s.opts.file; f != nil {
		if f.passThrough(b) {
			return
		}
		request = f.completeHead(b)
	}
	l := encode.GetLine()
	d := Defaults{Time: s.timeOf(b.at), Level: s.opts.Level, Logger: s.opts.Logger, Keys: s.opts.Keys, file: s.opts.file}
	b.envelope.setDefaults(&d)
	if len(b.rest) > 0 || !d.startJSON(l, b.message) {
		d.startBlock(l, b)
		request.addFileFields(l)
		if b.head.level == 0 && !b.head.logfmt && len(b.rest) == 0 {
			b.envelope.prefix = "" // no evidence that it is a prefix
		}
	}
	b.envelope.addFields(l)
	if b.part > 0 {
		l.Int("part", int64(b.part))
	}
	s.emit(l)
}
