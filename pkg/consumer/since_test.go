package consumer

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestStreamKeepsFirstSince(t *testing.T) {
	t.Parallel()
	s := startServer(t, nil)
	st := makeStream(t, s)
	w := newSender(t, s, "w1")
	third := w.at.Add(3 * time.Millisecond)
	later := w.at.Add(time.Hour)
	firstStarts := []Config{{Durable: "d", Since: third}, {Group: "g", Since: third}, {Durable: "without"}}
	for _, cfg := range firstStarts {
		cfg.Delivery = "stream"
		start(t, s, cfg).Close()
	}
	testutil.Value(st.CreateConsumer(t.Context(), jetstream.ConsumerConfig{ // as an earlier release does
		Durable: "old", FilterSubject: "logs.>", MaxAckPending: 1,
		DeliverPolicy: jetstream.DeliverByStartTimePolicy, OptStartTime: new(third.Add(-maxClockSkew)),
	}))
	w.store(1, 2, 3, 4)
	for _, cfg := range append(firstStarts, Config{Durable: "old", Since: third}) {
		want := "w1 3"
		if cfg.Since.IsZero() {
			want = "w1 1"
		}
		cfg.Delivery = "stream"
		for _, since := range []time.Time{later, {}} {
			cfg.Since = since
			c := start(t, s, cfg)
			expectNext(t, c, want)
			c.Close()
		}
	}
}

func TestSinceBeforeTheStreamsStartGivesOneGap(t *testing.T) {
	t.Parallel()
	s := startServer(t, nil)
	st := makeStream(t, s)
	w := newSender(t, s, "w1")
	past := w.at.Add(-time.Hour)
	w.store(1)
	expectNext(t, start(t, s, Config{Delivery: "stream", Since: past}), "w1 1") // nothing is purged yet
	testutil.Must(t, st.Purge(t.Context()))
	w.store(2)
	keptFrom := testutil.Value(st.Info(t.Context())).State.FirstTime
	w.at = keptFrom
	w.store(3)

	expectNext(t, start(t, s, Config{Delivery: "stream", Since: time.Unix(0, 0)}), "w1 2")
	expectNext(t, start(t, s, Config{Delivery: "stream", Since: keptFrom}), "w1 3")
	for _, cfg := range []Config{{}, {Durable: "d"}, {Group: "g"}} {
		cfg.Delivery = "stream"
		cfg.Since = past
		c := start(t, s, cfg)
		if got := take(t, c, 2); !strings.Contains(got[0], "does not reach back") || got[1] != "w1 2" {
			t.Errorf("%q%q: got %q, want a gap and then record 2", cfg.Durable, cfg.Group, got)
		}
		c.Close()
		if cfg.Durable+cfg.Group == "" {
			continue
		}
		if got := take(t, start(t, s, cfg), 1); !strings.HasPrefix(got[0], "w1 ") {
			t.Errorf("%q%q: got %q at the second start, want a record", cfg.Durable, cfg.Group, got)
		}
	}
}

func TestDirKeepsFirstSince(t *testing.T) {
	written := time.Date(2026, 11, 21, 10, 0, 0, 0, time.UTC)
	before, after := written.Add(-time.Second), written.Add(time.Second)
	l := newFileLog(t)
	l.write("A", 1)
	l.expect(Config{Durable: "read", Since: before}, "A1")
	l.expect(Config{Durable: "without"}, "A1")
	l.expect(Config{Durable: "uncommitted", Since: before, ManualCommit: true}, "A1")
	l.expect(Config{Durable: "unreached", Since: after}, "")
	l.write("A", 2)
	l.expect(Config{Durable: "read", Since: after}, "A2")
	l.expect(Config{Durable: "without", Since: after}, "A2")
	l.expect(Config{Durable: "uncommitted", Since: after}, "A1 A2")
	l.expect(Config{Durable: "unreached"}, "")
}

func TestDirCheckpointOfEarlierReleaseTakesOnlyFutureSince(t *testing.T) {
	l := newFileLog(t)
	l.write("A", 1)
	for since, want := range map[time.Time]string{time.Now(): "A1", time.Now().AddDate(100, 0, 0): ""} {
		state := t.TempDir()
		testutil.AppendFile(t, filepath.Join(state, "d.json"), `{"version":1,"runs":{},"partial":true}`)
		l.expect(Config{Durable: "d", StateDir: state, Since: since}, want)
	}
}
