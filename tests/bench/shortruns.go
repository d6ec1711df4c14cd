package main

import (
	"crypto/rand"
	"fmt"
	"strings"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

const (
	// recordsPerShortRun is small, because the tables under test grow with runs, not with records.
	recordsPerShortRun = 2
	vanishedPercent    = 3
	killedPercent      = 1
	maxUnacknowledged  = 1000 // messages
)

// shortRuns are runs under new worker names, as a CI system starts them. They are sent in the wire format, without the cost
// of a publisher for each.
type shortRuns struct {
	first, count int           // the number of a run decides how it ends
	span         time.Duration // the records' times are spread over this time before now
}

// send returns when a collector in direct delivery has committed all runs.
func (s shortRuns) send(url string, options ...nats.Option) error {
	conn, err := nats.Connect(url, options...)
	if err != nil {
		return err
	}
	defer conn.Close()
	acks, err := conn.SubscribeSync(nats.NewInbox())
	if err != nil {
		return err
	}
	waiting := 0
	for i := range s.count {
		age := s.span / time.Duration(s.count) * time.Duration(s.count-i)
		for _, m := range shortRunMessages(s.first+i, time.Now().Add(-age)) {
			m.Reply = acks.Subject
			if err := conn.PublishMsg(m); err != nil {
				return err
			}
			waiting++
		}
		if waiting >= maxUnacknowledged {
			if err := awaitAcks(acks, waiting); err != nil {
				return err
			}
			waiting = 0
		}
	}
	return awaitAcks(acks, waiting)
}

func awaitAcks(acks *nats.Subscription, n int) error {
	for range n {
		m, err := acks.NextMsg(2 * time.Minute)
		if err != nil {
			return fmt.Errorf("wait for an ack: %w", err)
		}
		if ack, err := wire.ParseAck(m.Data); err != nil || ack.Kind != wire.AckCommitted {
			return fmt.Errorf("got %q, want an ack", m.Data)
		}
	}
	return nil
}

// shortRunMessages returns the batch of a run, and its end unless the run vanishes.
func shortRunMessages(number int, at time.Time) []*nats.Msg {
	vanishes := number%100 < vanishedPercent
	killed := number%100 >= 100-killedPercent
	id := record.Identity{App: "ci", Worker: "job-" + strings.ToLower(rand.Text()[:12]), Run: wire.NewRunID()}
	var lines []byte
	for seq := uint64(1); seq <= recordsPerShortRun; seq++ {
		what := `"level":"info","logger":"stdout","msg":"build step finished"`
		if killed && seq == recordsPerShortRun {
			what = `"level":"fatal","logger":"` + wire.OwnLogger + `","msg":"` + wire.MsgOutputMissing + `"`
		}
		lines = fmt.Appendf(lines, `{"time":"%s",%s`, at.UTC().Format(jsonline.TimeLayout), what)
		lines = wire.AppendSeqEnd(wire.AppendTrailer(lines, id), seq)
	}
	message := func(b wire.Batch, payload []byte) *nats.Msg {
		b.Run = id.Run
		b.Last = recordsPerShortRun
		b.Oldest = b.First
		b.CRC = wire.Checksum(payload)
		header := nats.Header{wire.HeaderName: {string(b.AppendHeader(nil))}}
		return &nats.Msg{Subject: wire.Subject(wire.DefaultPrefix, id.App, id.Worker), Header: header, Data: payload}
	}
	// A killed relay's records come from a drain, which promises no heartbeats.
	batch := message(wire.Batch{First: 1, Count: recordsPerShortRun, Alive: !killed, Host: id.Worker}, lines)
	if vanishes {
		return []*nats.Msg{batch}
	}
	return []*nats.Msg{batch, message(wire.Batch{First: recordsPerShortRun + 1, End: true}, nil)}
}
