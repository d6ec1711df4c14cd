package source

import (
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The test sets the times back instead of waiting.
func TestStreamRejectingPublishesIsUnhealthy(t *testing.T) {
	_, nc := connect(t)
	s := newUnstartedStream(t, nc)
	s.stall.restart()
	r := &s.stall.ingest
	// after advances time by d, with or without a message from a worker, and returns the problem that the collector then
	// reports.
	after := func(d time.Duration, sends bool, last uint64) string {
		t.Helper()
		for _, at := range []*time.Time{&r.storedAt, &r.firstSeenAt, &r.lastSeenAt} {
			if !at.IsZero() {
				*at = at.Add(-d)
			}
		}
		if sends {
			_ = nc.Publish("logs.etl.w1", nil)
		}
		testutil.Must(t, natsclient.Flush(nc))
		s.cursor.committed.Seq = last
		s.info = &jetstream.StreamInfo{State: jetstream.StreamState{LastSeq: last}}
		s.checkProgress(t.Context(), nil)
		return s.Stats().Trouble
	}
	for i, step := range []struct {
		sends bool
		last  uint64
		want  bool
	}{
		{last: 1}, {last: 1}, {last: 1}, {last: 1}, {last: 1}, // idle
		{sends: true, last: 2}, {sends: true, last: 3}, {sends: true, last: 4}, {sends: true, last: 5}, {sends: true, last: 6}, // slow
		{last: 6}, {sends: true, last: 6}, {sends: true, last: 6}, {sends: true, last: 6},
		{sends: true, last: 6, want: true},
		{sends: true, last: 7},
	} {
		if got := after(6*time.Second, step.sends, step.last); strings.Contains(got, "stores no new messages") != step.want || !step.want && got != "" {
			t.Errorf("step %d: %q", i, got)
		}
	}
	if n := nc.NumSubscriptions(); n != 0 {
		t.Errorf("%d subscriptions on a stream that moves", n)
	}
}

// A cloned machine has the same host name and directory.
func TestStandbyWithSameNameBlocksPurge(t *testing.T) {
	_, nc := connect(t)
	s := newUnstartedStream(t, nc)
	positions := []*jetstream.ConsumerInfo{
		{Name: "log-standby", Config: jetstream.ConsumerConfig{Metadata: map[string]string{positionSeqKey: "7", positionUpdatedAtKey: "t", positionLocationKey: s.positionConsumer.logLocation}}},
		{Name: s.positionConsumer.readerName, Config: jetstream.ConsumerConfig{Metadata: map[string]string{positionSeqKey: "0"}}},
	}
	s.positionConsumer.writtenAt = time.Now()
	if minSeq, err := s.syncPositionConsumers(t.Context(), new(jetstream.StreamInfo), positions, 0); minSeq != 7 || err != nil {
		t.Errorf("all logs have up to %d, %v; want 7", minSeq, err)
	}
}
