package sender

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/base/diagnostics"
	"github.com/logbraid/logbraid/internal/base/outagelog"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// This file has the sender's part of stream delivery: JetStream acknowledges a batch with a PubAck once it is stored.
//
// A publisher has no delivery setting. It accepts either kind of acknowledgement, so it keeps working when the
// collector is restarted in the other mode.

// headerMsgID is JetStream's deduplication header. Package jetstream defines it too, but a worker has no other use for
// that package.
const headerMsgID = "Nats-Msg-Id"

// ackRefused extends the kinds in package wire for a PubAck with an error: the batch was not stored, but a retry may
// succeed.
const ackRefused wire.AckKind = 255

// headers returns the headers of a batch's message.
func (s *Sender) headers(b wire.Batch) nats.Header {
	return nats.Header{
		wire.HeaderName: {string(b.AppendHeader(nil))},
		headerMsgID:     {MessageID(s.ring.Info().Secret, b)},
	}
}

// MessageID returns the ID by which JetStream deduplicates a batch. It begins with the run's secret: an attacker who
// could guess an ID could have the run's next batch dropped as a duplicate. It contains both the first and the last
// seq, because a drainer splits a dead run's buffer into different batches. With the first seq alone, JetStream would
// mistake a longer batch for a shorter one that it has, acknowledge it, and lose its tail. The ID only saves space in
// the stream: the collector drops any duplicates that get through.
func MessageID(secret string, b wire.Batch) string {
	return fmt.Sprintf("%s.%d-%d", secret, b.First, b.Last)
}

// parsePubAck decodes JetStream's reply to the batch in flight. Whether the batch is new or a duplicate, everything up
// to its last record is acknowledged: the earlier records were acknowledged before it was sent.
func (s *Sender) parsePubAck(data []byte, b wire.Batch) (a wire.Ack, ours bool) {
	var ack struct {
		Stream string `json:"stream"`
		Seq    uint64 `json:"seq"`
		Error  *struct {
			Description string `json:"description"`
		} `json:"error"`
		Run json.RawMessage `json:"run"` // every record has it, and no PubAck
	}
	err := json.Unmarshal(data, &ack)
	// A subscriber may echo the batch. A record has a seq too, and may have fields named stream and error.
	isEcho := ack.Run != nil
	storedOrRefused := ack.Error != nil || ack.Seq != 0 && ack.Stream != ""
	isPubAck := err == nil && !isEcho && storedOrRefused
	switch {
	case !isPubAck || s.isOtherStream(ack.Stream):
		// Another subscriber or stream must not acknowledge records that our collector will never see. Collectors that
		// share the work each have a stream such as LOGS@etl.
		if s.warnLimiter.Allow(warnEvery) {
			s.diag.Warn("ignoring a reply that is neither from the collector nor from the stream that it reads (LOGBRAID_STREAM)",
				"stream", s.stream, "answer", string(data[:min(len(data), 128)]))
		}
		return wire.Ack{}, false
	case ack.Error != nil:
		if s.warnLimiter.Allow(warnEvery) {
			note := diagnostics.Note{Cause: ack.Error.Description}
			s.diag.WarnContext(note.In(outagelog.Warning()), "the stream refuses records: keeping them and retrying",
				"stream", s.stream, "reason", ack.Error.Description)
		}
		return wire.Ack{Kind: ackRefused}, true
	}
	return wire.Ack{Kind: wire.AckCommitted, Run: b.Run, Seq: b.Last}, true
}

// isOtherStream reports whether a PubAck names a stream that our collector does not read.
func (s *Sender) isOtherStream(name string) bool {
	return name != "" && name != s.stream && !strings.HasPrefix(name, s.stream+"@")
}
