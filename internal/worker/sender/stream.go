package sender

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/format/wire"
)

// This file is what stream delivery has of its own on the sender's side: a
// batch is acknowledged by JetStream when it is stored, in JetStream's words.
//
// A publisher has no setting for the delivery. It takes the answer of whoever is there, so it goes on when the
// collector is started again with the other one.

// headerMsgID is the header by which a stream knows a batch, from the JetStream documentation; pkg jetstream has it too,
// with much that a worker has no use for.
const headerMsgID = "Nats-Msg-Id"

// ackRefused stands beside record's kinds for a PubAck with an error: the batch is
// not stored now, and may be later.
const ackRefused wire.AckKind = 255

// headers are those of a batch's message.
func (s *Sender) headers(b wire.Batch) nats.Header {
	return nats.Header{
		wire.HeaderName: {string(b.AppendHeader(nil))},
		headerMsgID:     {MessageID(s.ring.Info().Secret, b)},
	}
}

// MessageID is by what JetStream recognises a batch that was stored already. It begins with the run's
// secret: who could guess an id could have the run's next batch taken for a copy. Both ends are in it:
// whoever drains the buffer of a dead run cuts it into batches elsewhere, and by the first seq alone
// JetStream would take a longer batch for the shorter one that it has, acknowledge it, and its tail would
// be lost. It only spares the stream the copy: what comes twice all the same, the
// collector drops.
func MessageID(secret string, b wire.Batch) string {
	return fmt.Sprintf("%s.%d-%d", secret, b.First, b.Last)
}

// readStored understands JetStream's answer to the batch in flight. Stored now or
// stored before, everything up to the batch's last record is acknowledged: what came
// before it was, too, or it would not have been sent.
func (s *Sender) readStored(data []byte, b wire.Batch) (a wire.Ack, ours bool) {
	var ack struct {
		Stream string `json:"stream"`
		Seq    uint64 `json:"seq"`
		Error  *struct {
			Description string `json:"description"`
		} `json:"error"`
	}
	err := json.Unmarshal(data, &ack)
	switch {
	case err != nil || ack.Error == nil && ack.Seq == 0 || ack.Stream != "" && ack.Stream != s.stream && !strings.HasPrefix(ack.Stream, s.stream+"@"):
		// Whoever else takes our subjects must not acknowledge what our collector will never see. Where several collectors share the work,
		// each has a stream such as LOGS@etl.
		if s.warnings.due() {
			s.diag.Warn("ignoring a reply that is neither from the collector nor from the stream that it reads (LOGBRAID_STREAM)",
				"stream", s.stream, "answer", string(data[:min(len(data), 128)]))
		}
		return wire.Ack{}, false
	case ack.Error != nil:
		if s.warnings.due() {
			s.diag.Warn("the stream refuses records: keeping them and retrying", "stream", s.stream, "reason", ack.Error.Description)
		}
		return wire.Ack{Kind: ackRefused}, true
	}
	return wire.Ack{Kind: wire.AckCommitted, Run: b.Run, Seq: b.Last}, true
}
