package source

import (
	"context"
	"errors"
	"log/slog"
	"math"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/natsserver"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func newUnstartedStream(t *testing.T, nc *nats.Conn) *Stream {
	t.Helper()
	s, err := NewStream(nc, StreamOptions{Name: "LOGS", Prefix: "logs", Dir: t.TempDir(), AbsenceTimeout: time.Hour, Diagnostics: slog.New(slog.DiscardHandler)}, NewQueue(1<<20))
	testutil.Must(t, err)
	return s
}

func TestStalledStreamIsUnhealthy(t *testing.T) {
	_, nc := connect(t)
	s := newUnstartedStream(t, nc)
	if _, err := s.js.CreateStream(testutil.Context(t), jetstream.StreamConfig{
		Name: "LOGS", Subjects: []string{"logs.>", "other"}, Discard: jetstream.DiscardNew, Metadata: map[string]string{"made-by": "logbraid"},
	}); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		publish   string
		committed uint64
		purging   error
		want      string
	}{
		{publish: "other"},
		{publish: "logs.etl.w1", want: "has not moved"},
		{publish: "other", committed: 2},
		{publish: "other", committed: 2, purging: errors.New("denied"), want: "cannot be purged"},
		{publish: "other", committed: 2},
	} {
		_, stored := s.js.Publish(testutil.Context(t), step.publish, nil)
		if _, err := s.ensureStream(testutil.Context(t)); errors.Join(stored, err) != nil {
			t.Fatal(stored, err)
		}
		longAgo := time.Now().Add(-2 * stallAfter)
		s.cursor.committed.Seq = step.committed
		s.stall.movedAt = longAgo
		s.stall.purgedAt = longAgo
		s.checkProgress(t.Context(), step.purging)
		if got := s.Stats().Trouble; !strings.Contains(got, step.want) || step.want == "" && got != "" {
			t.Errorf("%+v: %q", step, got)
		}
	}
}

// A stream that stays full refuses the workers' messages, even if the log holds all of its content.
func TestFullStreamIsUnhealthy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newUnstartedStream(t, new(nats.Conn))
		s.stall.restart()
		for _, step := range []struct {
			after       time.Duration
			first, room uint64
			want        bool
		}{
			{after: time.Hour, first: 1, room: 1 << 20},
			{after: stallAfter, first: 1, room: 9000},
			{after: time.Second, first: 1, room: 8000, want: true},
			{after: time.Second, first: 2, room: 8000}, // purged, and filled again
			{after: stallAfter + time.Second, first: 2, room: 8000, want: true},
			{after: time.Second, first: 2, room: 1 << 20}, // messages on other subjects were deleted from its middle
		} {
			time.Sleep(step.after)
			s.cursor.committed.Seq = 9
			s.info = &jetstream.StreamInfo{
				Config: jetstream.StreamConfig{MaxBytes: 4 << 20},
				State:  jetstream.StreamState{FirstSeq: step.first, LastSeq: 9, Msgs: 5, Bytes: 4<<20 - step.room},
			}
			s.checkProgress(t.Context(), nil)
			if got := s.Stats().Trouble; strings.Contains(got, "it is full") != step.want || !step.want && got != "" {
				t.Errorf("%+v: %q", step, got)
			}
		}
	})
}

// silentJetStream answers no request. The first one also takes as long as a pause of this process.
type silentJetStream struct {
	jetstream.JetStream
	pause time.Duration
}

func (js *silentJetStream) Stream(ctx context.Context, _ string) (jetstream.Stream, error) {
	time.Sleep(js.pause)
	js.pause = 0
	<-ctx.Done()
	return nil, ctx.Err()
}

// The server stays silent after the pause, so the stall is reported, but only once it has lasted for stallAfter.
func TestPauseWithinPurgeRoundIsNoStall(t *testing.T) {
	nc := natsclient.Connect(t, natsserver.Start(t, nil).ClientURL())
	for _, pause := range []time.Duration{0, stallAfter + time.Second, time.Hour} {
		t.Run(pause.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				diagnostics := new(testutil.Buffer)
				s := newUnstartedStream(t, nc)
				s.js = &silentJetStream{pause: pause}
				s.info = new(jetstream.StreamInfo)
				s.Diagnostics = slog.New(slog.NewTextHandler(diagnostics, nil))
				go s.purgeLoop(t.Context())

				time.Sleep(pause + stallAfter)
				if got := diagnostics.String(); strings.Contains(got, "stalled") || s.Stats().Trouble != "" {
					t.Errorf("got trouble %q and diagnostics %q, want no stall yet", s.Stats().Trouble, got)
				}
				time.Sleep(2 * purgeTimeout)
				if got := diagnostics.String(); strings.Count(got, "the stream is stalled") != 1 || s.Stats().Trouble == "" {
					t.Errorf("got trouble %q and diagnostics %q, want one stall", s.Stats().Trouble, got)
				}
			})
		})
	}
}

// A cluster lists consumers as missing if their server does not respond. A missing position still holds back the purge; the
// reading consumer of a dead server does not.
func TestUnreachablePositionConsumerBlocksPurge(t *testing.T) {
	nc := natsclient.Connect(t, natsserver.Start(t, nil).ClientURL())
	lists := make(chan string, 1)
	if _, err := nc.Subscribe("$JS.API.CONSUMER.LIST.LOGS", func(m *nats.Msg) { _ = m.Respond([]byte(<-lists)) }); err != nil {
		t.Fatal(err)
	}
	s := newUnstartedStream(t, nc)
	for _, step := range []struct {
		list string
		want uint64
	}{
		{`{"missing":["log-standby"]}`, 0},
		{`{"consumers":[{"name":"log-standby","config":{"metadata":{"logbraid-at":"7","logbraid-time":"t"}}}]}`, 7},
		{`{"missing":["log-standby"]}`, 7},
		{`{"missing":["x81Kq"]}`, math.MaxUint64},
	} {
		lists <- step.list
		consumers, err := s.listConsumers(t.Context())
		testutil.Must(t, err)
		// Writing our own position fails: this server has no JetStream.
		if minSeq, _ := s.syncPositionConsumers(t.Context(), &jetstream.StreamInfo{}, consumers, 100); minSeq != step.want {
			t.Errorf("%s: may purge up to %d, want %d", step.list, minSeq, step.want)
		}
	}
}
