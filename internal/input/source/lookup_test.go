package source

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// newMixedStream returns a source whose stream has ours at seqs 1, 3, ..., 9, and messages on another subject between them.
func newMixedStream(t *testing.T) (context.Context, *Stream, jetstream.Stream) {
	ctx, cancel := context.WithTimeout(t.Context(), testutil.Timeout)
	t.Cleanup(cancel)
	_, nc := connect(t)
	s := newUnstartedStream(t, nc)
	st := testutil.Value(s.js.CreateStream(ctx, jetstream.StreamConfig{Name: "LOGS", Subjects: []string{"logs.>", "other"}}))
	s.info = st.CachedInfo()
	for range 5 {
		testutil.Value(s.js.Publish(ctx, "logs.etl.w1", nil))
		testutil.Value(s.js.Publish(ctx, "other", nil))
	}
	return ctx, s, st
}

func TestLookupsAgree(t *testing.T) {
	t.Parallel()
	ctx, s, st := newMixedStream(t)
	testutil.Value(s.js.Publish(ctx, "other", make([]byte, s.nc.MaxPayload())))
	testutil.Must(t, st.Purge(ctx, jetstream.WithPurgeSequence(3)))
	past, future := time.Now().Add(-time.Hour), time.Now().Add(time.Hour)
	for l, want := range map[lookup]uint64{
		{Seq: 1}:                     3,
		{Seq: 4}:                     4,
		{Seq: 11}:                    11,
		{Seq: 12}:                    0,
		{Seq: 4, Subject: "logs.>"}:  5,
		{Seq: 10, Subject: "logs.>"}: 0,
		{Time: &past}:                3,
		{Time: &future}:              0,
	} {
		seq, stored, err := s.findByConsumer(ctx, l)
		testutil.Must(t, err)
		otherSeq, otherStored, err := s.findByRequest(ctx, l)
		testutil.Must(t, err)
		if seq != want || otherSeq != want || !stored.Equal(otherStored) {
			t.Errorf("%+v: got %d at %s by consumer and %d at %s by request, want %d", l, seq, stored, otherSeq, otherStored, want)
		}
	}
}

// A failover collector tells other subjects from a partner's purge, and asks once for all prefetched messages.
func TestSkipsAreCheckedOnceForAPrefetch(t *testing.T) {
	t.Parallel()
	ctx, s, st := newMixedStream(t)
	s.Failover = true
	c := testutil.Value(s.createConsumer(ctx, jetstream.ConsumerConfig{FilterSubject: s.subjectFilter()}))
	for range 3 {
		testutil.Value(c.Next(jetstream.FetchContext(ctx)))
	}
	skips := skipChecker{stream: s, consumer: c.CachedInfo()}
	testutil.Must(t, skips.check(ctx, 2, 2))
	testutil.Must(t, st.Purge(ctx, jetstream.WithPurgeSequence(9), jetstream.WithPurgeSubject("logs.>")))
	sent := s.nc.Stats().OutMsgs
	testutil.Must(t, skips.check(ctx, 4, 3))
	if requests := s.nc.Stats().OutMsgs - sent; requests != 0 {
		t.Errorf("a prefetched message took %d requests, want 0", requests)
	}
	testutil.Value(c.Next(jetstream.FetchContext(ctx)))
	if err := skips.check(ctx, 6, 4); !errors.Is(err, errPartnerAhead) {
		t.Errorf("after the purge of seq 7: got %v, want %v", err, errPartnerAhead)
	}
}

// The last message that was read is purged after the stream's info was fetched.
func TestPurgeOfReadMessagesWhileResumingIsNoGap(t *testing.T) {
	t.Parallel()
	ctx, s, st := newMixedStream(t)
	s.OnGap = func(_ uint64, reason string) { t.Fatal("got a gap, want none:", reason) }
	before := testutil.Value(st.Info(ctx))
	s.cursor.read = Position{Stream: "LOGS", Created: before.Created, Seq: 3, Time: testutil.Value(s.fetchStoredAt(ctx, 3))}
	testutil.Must(t, st.Purge(ctx, jetstream.WithPurgeSequence(4)))
	if _, _, err := s.findResumeSeq(ctx, before); err == nil {
		t.Fatal("got no error for outdated info, want one that causes a retry")
	}
	if from, _, err := s.findResumeSeq(ctx, testutil.Value(st.Info(ctx))); from != 4 || err != nil {
		t.Errorf("the retry resumes at %d with error %v, want 4", from, err)
	}
}
