package streams

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

// This file checks, for both collectors and consumers, whether a stream is the same one that was read before, and whether it
// still holds the next message.

// A Position identifies the last message that a reader has read. The zero value means the start of the stream.
type Position struct {
	Stream  string
	Created time.Time // of the stream
	Seq     uint64
	Time    time.Time // when the message was stored; zero if unknown
}

// A ResumePoint is where to resume reading. If MismatchReason is set, the stream does not match the saved position and is read from its
// start. The reader then discards duplicates: a batch is identified by its run and seqs, not by its position in the stream.
type ResumePoint struct {
	From           uint64
	MismatchReason string
	MissedMessages uint64 // messages that were purged before they were read, if that is the reason
}

// ErrMaybeStale is returned by Locate while a server of a cluster may be out of date. The caller should retry.
var ErrMaybeStale = errors.New("the stream does not match the saved position, but this server may be stale; retrying")

// ErrPurgedMeanwhile means that the stream's info is out of date, not that the stream has changed. The caller should retry.
var ErrPurgedMeanwhile = errors.New("the last known message has just been purged")

// CheckPurged explains a message that was not found: it returns ErrPurgedMeanwhile if the stream now begins after it.
func CheckPurged(ctx context.Context, js jetstream.JetStream, stream string, seq uint64) error {
	st, err := js.Stream(ctx, stream)
	if err == nil && LastRemovedSeq(st.CachedInfo().State) >= seq {
		return ErrPurgedMeanwhile
	}
	return err
}

// mismatchGrace is how long a mismatch must persist on a cluster before Locate accepts it as real.
const mismatchGrace = 15 * time.Second

// A ResumeLocator finds where one reader resumes. The zero value is ready to use. It is not safe for concurrent use.
type ResumeLocator struct{ mismatchSince time.Time }

// Locate compares a stream with a saved position and returns where to resume. storedAt must return the time at which the
// message with a seq was stored, or zero if there is no such message.
func (l *ResumeLocator) Locate(
	at Position, info *jetstream.StreamInfo, storedAt func(seq uint64) (time.Time, error),
) (_ ResumePoint, err error) {
	f := streamState{
		saved:   at,
		name:    info.Config.Name,
		created: info.Created,
		first:   LastRemovedSeq(info.State) + 1,
		last:    info.State.LastSeq,
	}
	if f.first <= at.Seq && at.Seq <= f.last {
		f.storedAt, err = storedAt(at.Seq)
		if err != nil {
			return ResumePoint{}, err
		}
	}
	from, reason, missed := f.resumePoint()
	if reason != "" && info.Cluster != nil && len(info.Cluster.Replicas) > 0 {
		// A server that is partitioned from the others still considers itself the stream's leader for about 10 seconds, and
		// is unaware of what they have stored and deleted since.
		if l.mismatchSince.IsZero() {
			l.mismatchSince = time.Now()
		}
		if time.Since(l.mismatchSince) < mismatchGrace {
			return ResumePoint{}, ErrMaybeStale
		}
	}
	l.Reset()
	return ResumePoint{From: from, MismatchReason: reason, MissedMessages: missed}, nil
}

// Reset restarts the wait for a mismatch on a cluster to settle. Call it when the request to the server failed.
func (l *ResumeLocator) Reset() { l.mismatchSince = time.Time{} }

// LastRemovedSeq returns the seq up to which a stream holds no messages.
func LastRemovedSeq(state jetstream.StreamState) uint64 {
	if state.Msgs == 0 {
		return state.LastSeq
	}
	return state.FirstSeq - 1
}

// streamState is the current state of a stream, together with the reader's saved position.
type streamState struct {
	saved       Position
	name        string
	created     time.Time
	first, last uint64    // seqs that the stream holds; first is last+1 if it is empty
	storedAt    time.Time // when the message at saved.Seq was stored; zero if there is none
}

// resumePoint returns the fields of a ResumePoint.
func (s streamState) resumePoint() (from uint64, reason string, missed uint64) {
	at := s.saved
	switch {
	case at.Stream == "": // no saved position
		return s.first, "", 0
	case at.Stream != s.name:
		return s.first, "it is a different stream", 0
	case !at.Created.Equal(s.created):
		return s.first, "it was deleted and recreated", 0
	case s.last < at.Seq:
		return s.first, "it has lost its last messages", 0
	case s.first > at.Seq+1:
		return s.first, "messages were purged before they were read", s.first - at.Seq - 1
	case s.first == at.Seq+1 || at.Time.IsZero():
		return at.Seq + 1, "", 0 // the saved message is purged, or has no time: nothing to compare
	case s.storedAt.IsZero():
		return s.first, "the last known message was deleted", 0
	case !s.storedAt.Equal(at.Time):
		// The end of the stream was lost to damage, and new messages reused the lost seqs.
		return s.first, "it has reused the sequence numbers of known messages", 0
	}
	return at.Seq + 1, "", 0
}

// FetchFirstSeqAndTime returns the seq and time of a new consumer's first message, or zero values if there is none.
func FetchFirstSeqAndTime(ctx context.Context, c jetstream.Consumer) (seq uint64, stored time.Time, err error) {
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
