package streams

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

// This file answers, for collectors and consumers alike: is the stream the one that was read before, and does it still
// hold what comes next?

// A Position is the last message that a reader has read. The zero value means from the start.
type Position struct {
	Stream  string
	Created time.Time // of the stream
	Seq     uint64
	Time    time.Time // when the message was stored; zero: not known
}

// A Place says where to read on. With a Reason the stream is not as it was left, and is read from its start. The reader
// then drops what it has already: a batch is known by its run and seqs, whatever its place in the stream.
type Place struct {
	From   uint64
	Reason string
	Missed uint64 // messages that were purged before they were read, if that is the reason
}

// ErrDoubted comes from Locate while a server of a cluster may be out of date. Ask again.
var ErrDoubted = errors.New("the stream does not match the saved position, but this server may be stale; retrying")

// settle is how long a cluster's stream must seem to be another one before that is believed.
const settle = 15 * time.Second

// A Locator finds one reader's place. The zero value is ready; one goroutine at a time uses it.
type Locator struct{ doubted time.Time }

// Locate compares a stream with the position at which it was left. storedAt returns when the message of a seq was
// stored, and zero if there is none.
func (l *Locator) Locate(at Position, info *jetstream.StreamInfo, storedAt func(seq uint64) (time.Time, error)) (_ Place, err error) {
	f := found{known: at, name: info.Config.Name, created: info.Created, first: Removed(info.State) + 1, last: info.State.LastSeq}
	if f.first <= at.Seq && at.Seq <= f.last {
		if f.stored, err = storedAt(at.Seq); err != nil {
			return Place{}, err
		}
	}
	from, reason, missed := f.next()
	if reason != "" && info.Cluster != nil && len(info.Cluster.Replicas) > 0 {
		// A server that is cut off from the others takes itself for the stream's leader for some 10 seconds more, and
		// does not know what they have stored and deleted since.
		if l.doubted.IsZero() {
			l.doubted = time.Now()
		}
		if time.Since(l.doubted) < settle {
			return Place{}, ErrDoubted
		}
	}
	l.Reset()
	return Place{From: from, Reason: reason, Missed: missed}, nil
}

// Reset restarts the time for which a cluster is doubted. Call it when the server could not be asked.
func (l *Locator) Reset() { l.doubted = time.Time{} }

// Removed returns up to which seq a stream holds nothing.
func Removed(state jetstream.StreamState) uint64 {
	if state.Msgs == 0 {
		return state.LastSeq
	}
	return state.FirstSeq - 1
}

// found is the stream as it is now, beside the position at which it was left.
type found struct {
	known       Position
	name        string
	created     time.Time
	first, last uint64    // that the stream holds; first is last+1 when it holds nothing
	stored      time.Time // when the message was stored that has the known one's seq; zero: there is none
}

// next returns the fields of a Place.
func (f found) next() (from uint64, reason string, missed uint64) {
	at := f.known
	switch {
	case at.Stream == "": // the first time
		return f.first, "", 0
	case at.Stream != f.name:
		return f.first, "it is a different stream", 0
	case !at.Created.Equal(f.created):
		return f.first, "it was deleted and recreated", 0
	case f.last < at.Seq:
		return f.first, "it has lost its last messages", 0
	case f.first > at.Seq+1:
		return f.first, "messages were purged before they were read", f.first - at.Seq - 1
	case f.first == at.Seq+1 || at.Time.IsZero():
		return at.Seq + 1, "", 0 // the known message is purged: nothing to compare
	case f.stored.IsZero():
		return f.first, "the last known message was deleted", 0
	case !f.stored.Equal(at.Time):
		// Damage took its end, and new messages got the seqs of those that were lost.
		return f.first, "it has reused the sequence numbers of known messages", 0
	}
	return at.Seq + 1, "", 0
}

// First returns the seq and time of the message with which a new consumer begins; zero when there is none.
func First(ctx context.Context, c jetstream.Consumer) (seq uint64, stored time.Time, err error) {
	if c.CachedInfo().NumPending == 0 {
		return 0, time.Time{}, nil
	}
	batch, err := c.Fetch(1, jetstream.FetchContext(ctx))
	if err != nil {
		return 0, time.Time{}, err
	}
	m, ok := <-batch.Messages()
	if !ok {
		return 0, time.Time{}, cmp.Or(batch.Error(), context.DeadlineExceeded)
	}
	meta, err := m.Metadata()
	if err != nil {
		return 0, time.Time{}, err
	}
	return meta.Sequence.Stream, meta.Timestamp.UTC(), nil
}
