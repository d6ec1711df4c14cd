//go:build integration

package operator

import (
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/broker/streams"
	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestLiveReaderRegainsItsCheckpoint(t *testing.T) {
	simulate(t, "stream", func(s *site) {
		s.start()
		undo := setRole("analyst", otherRole)(s)
		s.runUntil("the reader's warning", func() bool { return strings.Contains(s.diagnostics.String(), "may miss records") })
		undo()
		s.awaitFlow()
		stream := testutil.Value(natsclient.JetStream(s.connectOperator()).Stream(s.Context(), "LOGS"))
		s.runUntil("the live reader's checkpoint", func() (advanced bool) {
			for c := range stream.ListConsumers(s.Context()).Info() {
				seq, _ := streams.Checkpoint(c)
				if c.Config.Metadata[streams.LiveKey] != "" && seq > stream.CachedInfo().State.LastSeq {
					advanced = true
				}
			}
			return advanced
		})
		s.checkCounts()
	})
}

func TestNarrowReaderWarnsOnceAcrossReconnects(t *testing.T) {
	simulate(t, "stream", func(s *site) {
		s.right.roles["analyst"] = `{publish: {deny: "$JS.ACK.>"}}`
		s.startReceivers()
		s.startReader("live", consumer.Config{})
		s.worker = s.startWorker()
		s.awaitFlow()
		s.restart(s.right)
		s.runFor(10 * time.Second)
		s.checkCounts()
		if got := strings.Count(s.diagnostics.String(), "may miss records"); got != 1 {
			s.Errorf("got %d warnings, want 1", got)
		}
		if r := s.readers["live"]; r.is(func() bool { return r.gaps > 0 }) {
			s.Error("got a gap, want none")
		}
	})
}

func TestReaderListsStreamsAgain(t *testing.T) {
	simulate(t, "stream", func(s *site) {
		s.Cleanup(s.stopServers)
		s.right.roles["analyst"] = `{publish: ">"}`
		s.restart(s.right.with(func(c *setup) { c.roles["analyst"] = `{publish: {deny: "$JS.API.STREAM.NAMES"}}` }))
		js := natsclient.JetStream(s.connectOperator())
		testutil.Value(js.CreateStream(s.Context(), jetstream.StreamConfig{Name: "LOGS", Subjects: []string{"logs.web.>"}}))
		s.readers = map[string]*reader{}
		s.startReader("live", consumer.Config{})
		testutil.Value(js.CreateStream(s.Context(), jetstream.StreamConfig{Name: "LOGS@etl", Subjects: []string{"logs.etl.>"}}))
		s.startWorker().Logger("worker").Info("1")
		time.Sleep(90 * time.Second)
		if got := strings.Count(s.diagnostics.String(), "are not read"); got != 1 {
			s.Errorf("got %d warnings, want 1", got)
		}
		s.reload(s.right)
		r := s.readers["live"]
		s.until("the other stream's record", func() bool { return r.is(func() bool { return r.seen[1] }) })
	})
}
