package sender

import (
	"time"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/format/wire"
)

// Heartbeat signals that the run is alive, unless a message was sent recently. Call it only while no batch is in
// flight.
func (s *Sender) Heartbeat() {
	if s.acked.Last == 0 || time.Since(s.published) < wire.HeartbeatQuiet {
		return
	}
	header := nats.Header{wire.HeaderName: {string(wire.Heartbeat(s.acked).AppendHeader(nil))}}
	if s.link.nc.PublishMsg(&nats.Msg{Subject: s.subject, Header: header}) == nil { // on failure, the next heartbeat retries
		s.published = time.Now()
	}
}

// AnswerTasks sends an answer to a roll call's question, at most once. Call it only while no batch is in flight.
func (s *Sender) AnswerTasks(run string, a wire.TaskAnswer) {
	if s.acked.Last == 0 && len(a.Tasks)+a.More == 0 {
		return // the collector has not seen this run, so it does not wait for its reply
	}
	carrier := string(wire.TaskCarrier(run, s.acked).AppendHeader(nil))
	for _, part := range a.Encode(s.link.limit(wire.MaxTasksHeader)) {
		header := nats.Header{wire.HeaderName: {carrier}, wire.TasksHeader: {part}}
		if s.link.nc.PublishMsg(&nats.Msg{Subject: s.subject, Header: header}) != nil {
			return // the collector reports the run as unanswered
		}
		s.published = time.Now()
	}
}

// KeepConnected replaces a permanently closed connection. Without it an idle worker would receive no roll calls.
func (s *Sender) KeepConnected() {
	if s.link.nc.IsClosed() {
		_ = s.link.connect() // the next batch reports a failure
	}
}
