package sender

import (
	"cmp"
	"errors"
	"log/slog"
	"math"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/compress"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/ring"
)

// A Sender carries what a buffer holds to the collector: the oldest batch, the same bytes again until
// they are acknowledged, and only then released. One goroutine uses it.
type Sender struct {
	Size      int                       // most bytes in a message, before it is compressed
	Timeout   time.Duration             // first wait for an answer; 0 is 1 s
	Rejected  func()                    // is told when a record was given up
	OnNoAck   func(since time.Duration) // is told, again and again, how long no answer has come
	Discarded func(line []byte)         // gets a record that was given up; may be nil
	Alive     bool                      // the caller promises to call Heartbeat
	Resent    atomic.Uint64             // messages that were sent again; for everybody

	link     *Link
	ring     *ring.Ring
	diag     *slog.Logger
	subject  string
	stream   string // that may answer for the collector
	compress bool   // batches

	refusal   atomic.Pointer[RefusedError]
	window    window
	acked     wire.Batch // the last that was acknowledged whole
	first     uint64     // seq with which the last message began
	published time.Time  // when the last message went out
	waiting   time.Time  // since when no answer has come; zero: one has
	discards  int        // records given up since the last acknowledgement

	suspect  uint64 // records up to this seq were rejected together: they go one by one
	cut      []byte // a record that is longer than the server takes
	block    []byte // the batch, compressed
	timer    *time.Timer
	warnings rateLimit
}

// Sender returns one for the records of r. The caller sets Rejected and OnNoAck.
func (l *Link) Sender(r *ring.Ring) *Sender {
	owner := r.Info().Owner
	return &Sender{
		Size:     DefaultBatch,
		link:     l,
		ring:     r,
		diag:     l.to.Diagnostics,
		subject:  wire.Subject(cmp.Or(l.to.Prefix, owner.Prefix), owner.Identity.App, owner.Identity.Worker),
		stream:   cmp.Or(l.to.Stream, DefaultStream),
		compress: l.to.BatchCompression == wire.S2,
	}
}

var (
	errAborted = errors.New("delivery aborted")
	errSmaller = errors.New("retry with smaller messages")
)

// maxRejections is how often a batch must be rejected to be given up: a message that was damaged on
// its way will not be the next time.
const maxRejections = 3

// outgoing is a batch as it goes out.
type outgoing struct {
	batch wire.Batch
	size  int // bytes of its lines
	msg   *nats.Msg
}

// Send delivers the oldest batch and releases what was acknowledged. It reports false when there was
// none. The only error is that stop was closed first.
func (s *Sender) Send(stop <-chan struct{}) (bool, error) {
	if err := cmp.Or(s.ring.Advance(), s.link.checkLimit()); err != nil {
		return true, s.refused(err.Error(), stop)
	}
	out, tries := s.oldest()
	if out == nil {
		return false, nil
	}
	a, err := s.deliver(out, tries, stop)
	switch {
	case errors.Is(err, errSmaller):
		return true, nil // take a smaller batch
	case err != nil:
		return false, err
	case a.Kind == wire.AckReject:
		return true, s.rejected(out, a, stop)
	}
	s.ring.Release(min(a.Seq, out.batch.Last)) // never more than was sent
	if a.Seq >= out.batch.Last {
		s.acked = out.batch
	}
	s.discards = 0
	s.refusal.Store(nil)
	s.window.acked(time.Since(s.published), s.ring.Used(), s.Size)
	return true, nil
}

// oldest is the batch that is sent next, nil if the buffer is empty, and how often it may be rejected.
func (s *Sender) oldest() (out *outgoing, tries int) {
	limit := s.link.limit(s.Size)
	lines, b, ok := s.ring.Next(s.window.limit(limit), math.MaxInt)
	if !ok {
		return nil, 0
	}
	tries = maxRejections
	if b.First <= s.suspect {
		lines, b, _ = s.ring.Next(limit, 1)
		tries = 1
	}
	if s.refusal.Load() != nil {
		tries = 1
	}
	b.Alive = s.Alive
	if len(lines) > limit {
		// It stands in front of all others, so it goes out shortened, always in the same way.
		s.cut = encode.Truncate(s.cut[:0], lines, limit)
		lines = s.cut
	}
	return s.pack(b, lines), tries
}

// pack makes a message of lines.
func (s *Sender) pack(b wire.Batch, lines []byte) *outgoing {
	b.CRC = wire.Checksum(lines)
	payload := lines
	if s.compress {
		block, worth := compress.Encode(s.block, lines)
		s.block = block
		if worth {
			b.Enc, payload = wire.S2, block
		}
	}
	return &outgoing{batch: b, size: len(lines), msg: &nats.Msg{Subject: s.subject, Header: s.headers(b), Data: payload}}
}

// End delivers the closing statement of the run. The only error is that stop was closed first.
func (s *Sender) End(stop <-chan struct{}) error {
	b := s.ring.Seal()
	if b.Last == 0 {
		return nil // nobody has heard of this run
	}
	a, err := s.deliver(s.pack(b, nil), maxRejections, stop)
	if err == nil && a.Kind == wire.AckReject {
		s.diag.Error("the collector rejects the end of the run", "last", b.Last, "dropped", b.Dropped, "reason", a.Reason)
	}
	return err
}
