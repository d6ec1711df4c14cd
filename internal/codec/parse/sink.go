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
	o        Options
	emit     func(*encode.Line)
	splitter Splitter
	joiner   joiner
	now      time.Time    // arrival of the current bytes
	level    record.Level // of the long line that is being emitted in parts

	reads, lastRead int // the number of reads, and the one that delivered the joiner's last line
	unfinished      unfinished
	nested          nestedBars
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
	s := &sink{o: o, emit: emit, splitter: Splitter{Max: o.MaxRecord, MaxObject: o.MaxObject, Terminal: !o.Plain}}
	s.joiner = joiner{max: o.MaxRecord / 2, wait: o.TraceWait, sink: s, stderr: o.Level >= record.Warn, marksCrashes: o.MarksCrashes,
		stored: o.file != nil}
	return s
}

// guarded calls parse, and reports false if it panicked. A panic in emit passes through: that is the publisher's or the
// user's code.
func (s *sink) guarded(parse func()) (ok bool) {
	defer func() {
		if !ok && !*s.o.emitting {
			_ = guard.Report(recover())
		}
	}()
	parse()
	return true
}

// emitRaw emits text without parsing it. part is 0 unless text is a part of an overlong line.
func (s *sink) emitRaw(text []byte, level record.Level, part int) {
	if blank(text) {
		return
	}
	l := encode.GetLine()
	l.Start(s.timeOf(s.now), level, s.o.Logger, textOf(validText(text)))
	if part > 0 {
		l.Int("part", int64(part))
	}
	s.emit(l)
}

func (s *sink) feed(b []byte) {
	s.now = s.o.Now()
	if s.splitter.Idle() { // otherwise a write was cut between two reads
		s.reads++
	}
	s.splitter.Feed(b, s.line)
	// Nothing is read while emit blocks, so that time must not count towards the timeouts.
	fed := s.o.Now()
	s.each(func(lane *sink) {
		if j := &lane.joiner; j.open() {
			j.last = j.last.Add(fed.Sub(s.now))
		}
	})
	s.unfinished.note(len(b), fed, len(s.splitter.buf) > 0)
}

// due returns when to call expire if nothing is fed before then. It reports false if nothing is waiting.
func (s *sink) due() (time.Time, bool) {
	due := s.unfinished.due()
	s.each(func(lane *sink) {
		if j := &lane.joiner; j.open() && (due.IsZero() || j.due().Before(due)) {
			due = j.due()
		}
		if bars := lane.nested.timing.due(); !bars.IsZero() && (due.IsZero() || bars.Before(due)) {
			due = bars
		}
	})
	return due, !due.IsZero()
}

// expire emits whatever has the earliest deadline.
func (s *sink) expire() {
	due, ok := s.due()
	s.each(func(lane *sink) {
		if j := &lane.joiner; j.open() && !j.due().After(due) {
			j.close()
		}
		if ok && due.Equal(lane.nested.timing.due()) {
			lane.guarded(lane.previewBars)
		}
	})
	if ok && due.Equal(s.unfinished.due()) {
		s.guarded(s.preview)
	}
}

// held returns the arrival time of the oldest complete line that has not been emitted.
func (s *sink) held() (oldest time.Time, ok bool) {
	s.each(func(lane *sink) {
		if j := &lane.joiner; j.open() && (!ok || j.at.Before(oldest)) {
			oldest, ok = j.at, true
		}
	})
	return oldest, ok
}

// end emits everything that is buffered.
func (s *sink) end() {
	s.splitter.Rest(s.line)
	for _, lane := range s.lanes {
		lane.end()
	}
	s.guarded(s.endAllBars)
	s.joiner.endText()
	s.joiner.flush()
}

// whole takes a complete line that is to be parsed.
func (s *sink) whole(line []byte) {
	if s.drawsNested(line) {
		line = s.drawNested(line)
		s.nested.row++
		if line == nil {
			return
		}
	}
	if hasPrefix(line, byteOrderMark) && isWrapped(line[len(byteOrderMark):]) {
		line = line[len(byteOrderMark):]
	}
	if mayBeRFC3339(line) {
		s.takeStamped(line)
	} else {
		s.take(line)
	}
}

// take passes a line to its lane or to the joiner.
func (s *sink) take(line []byte) {
	if bar, behind := cutBar(line); behind != nil {
		s.joiner.add(bar, s.now)
		line = behind
	}
	if s.route(line) {
		return
	}
	s.flushOtherLanes(s)
	s.joiner.sameRead, s.lastRead = s.lastRead == s.reads, s.reads
	s.joiner.add(line, s.now)
}

// line takes a line from the splitter, or, if part > 0, that part of an overlong line.
func (s *sink) line(line []byte, part int) {
	if s.unfinished.finish(line) {
		return
	}
	if !s.o.Plain {
		line = withoutColours(line)
		if part == 0 && s.guarded(func() { s.whole(line) }) {
			return
		}
	}
	s.joiner.flush()
	if part <= 1 {
		s.level = 0
	}
	if part == 1 && !s.o.Plain {
		s.guarded(func() { s.level = levelOfStart(line) })
	}
	s.emitRaw(line, cmp.Or(s.level, s.o.Level), part)
}

// timeOf returns the time for a record without a timestamp.
func (s *sink) timeOf(arrival time.Time) time.Time {
	if s.o.file != nil {
		return s.o.file.fallback()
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

// block takes the lines of one record from the joiner.
func (s *sink) block(b *block) {
	if !s.guarded(func() { s.parseBlock(b) }) {
		s.emitRaw(slices.Concat(b.message, b.rest), cmp.Or(b.head.level, s.o.Level), b.part)
	}
}

func (s *sink) parseBlock(b *block) {
	if b.envelope.hasHeader() {
		restored := *b // the joiner needs the original for later parts
		restored.restoreHeader()
		b = &restored
	}
	var request storedRequest
	if f := s.o.file; f != nil {
		if f.passThrough(b) {
			return
		}
		request = f.complete(b)
	}
	l := encode.GetLine()
	d := Defaults{Time: s.timeOf(b.at), Level: s.o.Level, Logger: s.o.Logger, Keys: s.o.Keys, file: s.o.file}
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
