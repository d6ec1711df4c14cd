package parse

import (
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/base/guard"
	"github.com/logbraid/logbraid/internal/codec/encode"
)

// How much may queue behind a record that is still being assembled.
const (
	maxQueued      = 1024 // records
	maxQueuedBytes = 1 << 20
)

// A Merger assembles the records of several streams separately, and emits them in the order in which their first lines
// arrived. A line is held briefly in case a stack trace follows; records from other streams queue behind it meanwhile. The
// zero value is ready to use. A Merger and its streams must be used from one goroutine.
type Merger struct {
	now            time.Time      // time of the current call; strictly increasing
	pendingStreams []*Stream      // streams that hold a complete line, except the current one
	oldest         *Stream        // of pendingStreams; nil if there is none
	queue          []queuedRecord // by arrival
	queuedBytes    int            // input bytes that the queued records came from
}

type queuedRecord struct {
	line       *encode.Line
	from       *Stream
	at         time.Time
	inputBytes int
}

// A Stream is the standard output or standard error of one process.
type Stream struct {
	merger       *Merger
	pipeline     *pipeline
	pid          int
	emit         func(*encode.Line)
	pendingSince time.Time // arrival of the line that it holds; zero if it holds none
	lastRecordAt time.Time // arrival of its last record
	bytesFed     int       // fed since then
	unfinished   bool      // see End
	fields       []byte    // see SetFields
}

// AddStream adds a stream of a process. emit owns each Line, and must finish and free it.
func (m *Merger) AddStream(process int, o Options, emit func(*encode.Line)) *Stream {
	s := &Stream{merger: m, pid: process, emit: emit}
	o.Now = func() time.Time { return m.now }
	s.pipeline = newPipeline(o, func(l *encode.Line) {
		if at, ok := s.pipeline.oldestPending(); !ok {
			s.lastRecordAt = m.now
		} else if at.After(s.lastRecordAt) {
			s.lastRecordAt = at
		}
		if s.unfinished {
			l.Bool("unfinished", true)
		}
		if s.fields != nil {
			addObjectFields(l, s.fields)
		}
		m.put(s, l, s.lastRecordAt)
	})
	return s
}

// Put emits a record that belongs to no stream, after everything that has already arrived.
func (m *Merger) Put(l *encode.Line, emit func(*encode.Line)) {
	m.advanceClock()
	m.put(&Stream{merger: m, emit: emit}, l, m.now)
}

// SetFields ends the current record, and adds the members of a JSON object to the later records of the stream's text.
func (s *Stream) SetFields(object []byte) {
	s.HandleDeadline()
	s.fields = object
}

// Feed takes the process's output.
func (s *Stream) Feed(b []byte) {
	s.bytesFed += len(b)
	s.step(func() { s.pipeline.feed(b) })
}

// FeedRecord takes a record from the Python module; see parsePythonRecord. A malformed one is kept as text.
func (s *Stream) FeedRecord(raw []byte) {
	s.merger.advanceClock()
	s.bytesFed += len(raw)
	l := encode.GetLine()
	ok := false
	if guard.Run(func() { ok = parsePythonRecord(l, raw) }) != nil || !ok {
		l.Start(s.merger.now, s.pipeline.opts.Level, s.pipeline.opts.Logger, unsafeString(toValidUTF8(raw)))
	}
	s.merger.put(s, l, s.merger.now)
}

// FeedLogCall takes the text of one logging call, which becomes one record whatever its lines look like.
func (s *Stream) FeedLogCall(text []byte) {
	s.bytesFed += len(text)
	s.step(func() { s.pipeline.handleLogCall(text) })
}

// Deadline returns the deadline for the rest of a record, and false if the stream is not waiting.
func (s *Stream) Deadline() (time.Time, bool) { return s.pipeline.deadline() }

// HandleDeadline ends the wait for the rest of a record.
func (s *Stream) HandleDeadline() { s.step(s.pipeline.handleDeadline) }

// End emits everything that the stream has buffered. If the last line of a known process has no newline, it is marked
// "unfinished": the process may have been killed while writing it.
func (s *Stream) End() {
	if s.pid != 0 && !isBlank(s.pipeline.splitter.buf) && !s.pipeline.joiner.isTrace {
		s.step(s.pipeline.joiner.flush)
		s.unfinished = true
	}
	s.step(s.pipeline.end)
}

func (s *Stream) step(do func()) {
	s.merger.advanceClock()
	s.setPending(time.Time{})
	do()
	if at, ok := s.pipeline.oldestPending(); ok {
		s.setPending(at)
	}
	s.merger.emitReady()
}

// setPending adds s to the pending streams. The zero time removes it.
func (s *Stream) setPending(since time.Time) {
	m := s.merger
	if s.pendingSince.Equal(since) {
		return
	}
	m.pendingStreams = slices.DeleteFunc(m.pendingStreams, func(h *Stream) bool { return h == s })
	s.pendingSince = since
	if !since.IsZero() {
		m.pendingStreams = append(m.pendingStreams, s)
	}
	m.oldest = nil
	if len(m.pendingStreams) > 0 {
		m.oldest = slices.MinFunc(m.pendingStreams, func(a, b *Stream) int { return a.pendingSince.Compare(b.pendingSince) })
	}
}

func (m *Merger) advanceClock() {
	if now := time.Now(); now.After(m.now) {
		m.now = now
	} else {
		m.now = m.now.Add(1)
	}
}

// blocked reports whether a line that arrived before at is still held.
func (m *Merger) blocked(at time.Time) bool {
	return m.oldest != nil && m.oldest.pendingSince.Before(at)
}

func (m *Merger) full() bool { return len(m.queue) > maxQueued || m.queuedBytes > maxQueuedBytes }

func (m *Merger) put(s *Stream, l *encode.Line, at time.Time) {
	q := queuedRecord{l, s, at, s.bytesFed}
	s.bytesFed = 0
	if len(m.queue) == 0 && !m.blocked(at) {
		s.emit(l)
		return
	}
	l.CloneKeys()
	i := len(m.queue)
	for i > 0 && m.queue[i-1].at.After(at) {
		i--
	}
	m.queue, m.queuedBytes = slices.Insert(m.queue, i, q), m.queuedBytes+q.inputBytes
	if m.full() {
		m.unblock(s.pid)
	}
	// Stop at this record: s may emit more that belong before the later ones.
	for len(m.queue) > 0 && !m.queue[0].at.After(at) {
		if !m.full() && m.blocked(m.queue[0].at) {
			break
		}
		m.emitFirst()
	}
}

// unblock flushes a held line whose own process has since filled the queue. A stack trace that has begun, and the lines of
// other processes, are overtaken instead: whole records matter more than their order.
func (m *Merger) unblock(process int) {
	i := slices.IndexFunc(m.pendingStreams, func(h *Stream) bool {
		return h.pid == process && !h.pipeline.joiner.isTrace && h.pipeline.splitter.AtLineStart()
	})
	if i >= 0 {
		h := m.pendingStreams[i]
		h.setPending(time.Time{})
		h.pipeline.joiner.flush()
	}
}

func (m *Merger) emitReady() {
	for len(m.queue) > 0 && !m.blocked(m.queue[0].at) {
		m.emitFirst()
	}
}

func (m *Merger) emitFirst() {
	q := m.queue[0]
	m.queue[0] = queuedRecord{}
	m.queue, m.queuedBytes = m.queue[1:], m.queuedBytes-q.inputBytes
	q.from.emit(q.line)
}
