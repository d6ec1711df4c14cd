package consumer

import (
	"bytes"
	"container/list"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/codec/decode"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// This file decides which lines of a batch are new to a reader, and what is missing before them. The
// collector does the same in its dedupe.go, but it can ask for what is missing.
//
// A consumer may notice the following losses only as a hole in a run's seqs, which needs records of that run before and after them:
//   - A log file is damaged, or is deleted while the consumer follows the log.
//   - In direct delivery, the server drops messages for a congested connection, or a master cannot reach its hub.
//   - In direct delivery with a cluster or leaf nodes, a worker publishes to another server just after Start, before that server
//     has learned of the consumer.
//   - A power failure loses the stream's last messages while the consumer is not running.
//   - Messages are removed from the middle of the stream, as happens if it also holds subjects other than the log's.
//   - The collector changes to direct delivery and back while the consumer is disconnected.
//   - The consumer has fewer permissions than the role "analyst", and either the collector changes to direct delivery, or records
//     are purged while the consumer reads only one app or worker.

// A message is what a source delivers. Nothing else refers to data.
type message struct {
	subject string
	header  string
	isBatch bool // has a header of ours; without it, it is foreign
	data    []byte
	at      time.Time // for a foreign record without a time

	isServerReply bool // is no record: see decode.IsServerReply
}

// An item is what becomes of a message, in order: lines of one run, or a gap.
type item struct {
	lines   []byte // whole lines
	count   int
	run     *runState
	prevSeq uint64 // the seq before the first line that is accounted for
	lastSeq uint64 // the last line's seq
	gap     *Gap
}

func (it *item) size() int { return 256 + len(it.lines) }

// A runState is what the consumer knows of one run.
type runState struct {
	id            record.Identity
	subject       string
	trailer       []byte
	matchesFilter bool // its worker passes the filter

	lastSeq uint64 // every seq up to here is accounted for
	dropped uint64 // seqs up to lastSeq that the publisher reports as dropped
	ended   bool

	lastBatch [2]uint64 // in a group: the first and last seq of the last batch with records
}

// maxRuns bounds the memory of runs: about 300 bytes each. The one that was silent longest is forgotten; when it sends
// again, it counts as new.
const maxRuns = 65_536

var errDropCountDecreased = errors.New("fewer records dropped than in an earlier batch")

// A tracker turns messages into items. One goroutine at a time uses it.
type tracker struct {
	prefix          string
	filter          record.Filter
	inConsumerGroup bool // others get some of the messages: what is missing means nothing
	emit            func(item)

	runs    map[string]*list.Element // of *runState
	lru     list.List                // most recently active run first
	maxRuns int
}

func newTracker(prefix string, filter record.Filter, inGroup bool, emit func(item)) *tracker {
	return &tracker{
		prefix:          prefix,
		filter:          filter,
		inConsumerGroup: inGroup,
		emit:            emit,
		runs:            make(map[string]*list.Element),
		maxRuns:         maxRuns,
	}
}

func (t *tracker) process(m message) {
	if m.isServerReply {
		t.reject(m.subject, decode.ErrServerReply)
		return
	}
	if !m.isBatch {
		t.emitForeign(m)
		return
	}
	b, r, err := t.decodeBatch(&m)
	if err == nil {
		err = t.emitBatch(r, b, m)
	}
	if err != nil {
		t.reject(m.subject, err)
	}
}

// decodeBatch finds out which run a batch belongs to and whether the message is valid. A new run is remembered only if it is.
// Then m.data is the lines.
func (t *tracker) decodeBatch(m *message) (wire.Batch, *runState, error) {
	b, err := wire.ParseBatch(m.header)
	if err != nil {
		return b, nil, err
	}
	m.subject = wire.ReplacePrefix(t.prefix, m.subject)
	if e := t.runs[b.Run]; e != nil {
		r := e.Value.(*runState)
		if r.subject != m.subject {
			return b, nil, wire.ErrSubjectMismatch
		}
		t.lru.MoveToFront(e)
		return b, r, m.decode(b, r.trailer)
	}
	id, err := decode.Identity(t.prefix, m.subject, b)
	if err != nil {
		return b, nil, err
	}
	r := &runState{
		id:            id,
		subject:       m.subject,
		trailer:       wire.AppendTrailer(nil, id),
		matchesFilter: t.filter.MatchIdentity(id.App, id.Worker),
	}
	if err := m.decode(b, r.trailer); err != nil {
		return b, nil, err
	}
	t.startRun(r, b)
	return b, r, nil
}

func (t *tracker) reject(subject string, err error) {
	t.emit(item{gap: &Gap{Err: fmt.Errorf("message on %s rejected: %w", subject, err)}})
}

// decode decodes what the message carries, and reports how it differs from the header b.
func (m *message) decode(b wire.Batch, tail []byte) (err error) {
	m.data, err = decode.Lines(nil, b, m.data, tail)
	return err
}

// startRun starts tracking a run at its first batch. Records sent before it are not counted as missing. If none were sent,
// the earlier drops are reported, like all later ones.
func (t *tracker) startRun(r *runState, b wire.Batch) {
	r.lastSeq = b.First - 1
	if before := b.Dropped - min(b.Dropped, b.Last-r.lastSeq-uint64(b.Count)); before < r.lastSeq {
		r.dropped = before
	} else {
		r.lastSeq = 0
	}
	if t.lru.Len() >= t.maxRuns {
		oldest := t.lru.Back()
		t.lru.Remove(oldest)
		delete(t.runs, oldest.Value.(*runState).id.Run)
	}
	t.runs[b.Run] = t.lru.PushFront(r)
}

// emitBatch emits the lines of a batch that are new, after what is missing before them.
func (t *tracker) emitBatch(r *runState, b wire.Batch, m message) error {
	if t.inConsumerGroup {
		t.emitBatchInGroup(r, b, m)
		return nil
	}
	endsRun := b.End && !r.ended
	if b.Last < r.lastSeq || b.Last == r.lastSeq && !endsRun {
		return nil // sent again
	}
	if b.Dropped < r.dropped {
		return errDropCountDecreased
	}
	lines, n := m.data, b.Count
	if b.First <= r.lastSeq {
		lines, n = wire.LinesAfter(m.data, r.lastSeq)
		if b.Enc != "" {
			lines = bytes.Clone(lines) // the rest of what was decoded may be a thousand times that
		}
	}
	reported := b.Dropped - r.dropped
	first := max(b.First, r.lastSeq+1)
	holes := b.Last - (first - 1) - uint64(n)
	if reported < holes {
		return errDropCountDecreased // between the lines of one batch only drops can be missing
	}
	if gap := first - 1 - r.lastSeq; gap > 0 && r.matchesFilter {
		dropped := min(reported-holes, gap)
		t.emit(item{run: r, gap: &Gap{Identity: r.id, First: r.lastSeq + 1, Last: first - 1, Missed: gap - dropped, Dropped: dropped}})
	}
	r.lastSeq, r.dropped, r.ended = b.Last, b.Dropped, b.End
	if n > 0 && r.matchesFilter {
		t.emit(item{lines: lines, count: n, run: r, prevSeq: first - 1, lastSeq: b.Last})
	}
	return nil
}

// emitBatchInGroup emits a batch of which only we know: its neighbours went to others.
func (t *tracker) emitBatchInGroup(r *runState, b wire.Batch, m message) {
	seqs := [2]uint64{b.First, b.Last}
	if b.Count == 0 || seqs == r.lastBatch {
		return // a heartbeat, an end, or the same again
	}
	r.lastBatch = seqs
	if r.matchesFilter {
		t.emit(item{lines: m.data, count: b.Count, run: r, prevSeq: b.First - 1, lastSeq: b.Last})
	}
}

// emitForeign emits a message without a header as records: the lines that the collector makes of it, without run
// and seq, which only the collector can give.
func (t *tracker) emitForeign(m message) {
	app, worker := wire.ForeignIdentity(t.prefix, m.subject)
	if !t.filter.MatchIdentity(app, worker) {
		return
	}
	from := &runState{id: record.Identity{App: app, Worker: worker}, subject: m.subject, matchesFilter: true}
	tail := jsonline.AppendString([]byte(`,"app":`), app)
	tail = append(jsonline.AppendString(append(tail, `,"worker":`...), worker), '}', '\n')
	for body := range decode.ForeignRecords(m.data, m.at) {
		t.emit(item{lines: slices.Concat(body, tail), count: 1, run: from})
	}
}
