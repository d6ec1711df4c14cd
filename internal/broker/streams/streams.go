// Package streams holds what collectors and consumers must agree on in JetStream: how the streams of a log are named, and
// where a durable consumer keeps its checkpoint.
package streams

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// Client returns the JetStream API of a domain. "" selects the connected server's domain.
func Client(nc *nats.Conn, domain string) (jetstream.JetStream, error) {
	if domain == "" {
		return jetstream.New(nc)
	}
	return jetstream.NewWithDomain(nc, domain)
}

// BaseName returns a stream's name without its "@" suffix: LOGS for LOGS@etl. Collectors that share the work each have a stream
// with such a name.
func BaseName(stream string) string {
	base, _, _ := strings.Cut(stream, "@")
	return base
}

// HandoverSubject returns a subject that each partitioned collector's stream has. Its last two tokens are the collector's
// own app and worker.
func HandoverSubject(stream string) string { return "_handover." + stream + ".logbraid.collector" }

// IsPartitioned reports whether the stream's subjects have a partition after the prefix.
func IsPartitioned(c jetstream.StreamConfig) bool {
	return slices.Contains(c.Subjects, HandoverSubject(c.Name))
}

// CheckpointKey is the metadata key under which a durable consumer stores the last seq that it has read. The ack floor
// cannot be used for that: the server advances it on a purge, which hides the loss.
const CheckpointKey = "logbraid-read"

// LiveKey is the metadata key that marks the consumer of a live reader, which has neither Durable nor Group. It is
// durable in form, so that a collector of any release retains what follows its checkpoint, but it ends with its reader.
const LiveKey = "logbraid-live"

// ProgressKey is the metadata key for a counter that changes while a live reader takes records, even within one message.
const ProgressKey = "logbraid-progress"

// CursorKey is the metadata key that marks the ephemeral consumer through which a durable reader prefetches. Its value
// is the name of the consumer that has the checkpoint.
const CursorKey = "logbraid-cursor"

// Checkpoint returns a durable consumer's checkpoint, if it keeps one.
func Checkpoint(c *jetstream.ConsumerInfo) (seq uint64, ok bool) {
	seq, err := strconv.ParseUint(c.Config.Metadata[CheckpointKey], 10, 64)
	return seq, err == nil
}

// ClampInactiveThreshold returns want as a consumer's inactive threshold, capped at the stream's limit.
func ClampInactiveThreshold(c jetstream.StreamConfig, want time.Duration) time.Duration {
	return min(want, cmp.Or(c.ConsumerLimits.InactiveThreshold, want))
}

// ClampBatchSize returns want as the number of messages per pull, capped at the server's max_request_batch. The server rejects a
// larger pull with a status that nats.go ignores.
func ClampBatchSize(c jetstream.Consumer, want int) int {
	if info := c.CachedInfo(); info != nil && info.Config.MaxRequestBatch > 0 {
		return min(want, info.Config.MaxRequestBatch)
	}
	return want
}
