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

// Client returns the JetStream API of a domain; "" is that of the connected server.
func Client(nc *nats.Conn, domain string) (jetstream.JetStream, error) {
	if domain == "" {
		return jetstream.New(nc)
	}
	return jetstream.NewWithDomain(nc, domain)
}

// Base is LOGS for LOGS@etl. Collectors that share the work each have a stream named so.
func Base(stream string) string {
	base, _, _ := strings.Cut(stream, "@")
	return base
}

// HandoverSubject is a subject of each partitioned collector's stream. Its last tokens are the collector's own app and worker.
func HandoverSubject(stream string) string { return "_handover." + stream + ".logbraid.collector" }

// Partitioned reports whether the stream's subjects have a partition after the prefix.
func Partitioned(c jetstream.StreamConfig) bool {
	return slices.Contains(c.Subjects, HandoverSubject(c.Name))
}

// CheckpointKey is where a durable consumer's metadata says up to which seq it has read. The ack floor will not do: the server
// moves it along when it purges, which hides the loss.
const CheckpointKey = "logbraid-read"

// Checkpoint returns a durable consumer's checkpoint, if it keeps one.
func Checkpoint(c *jetstream.ConsumerInfo) (seq uint64, ok bool) {
	seq, err := strconv.ParseUint(c.Config.Metadata[CheckpointKey], 10, 64)
	return seq, err == nil
}

// Inactive returns the inactive threshold that is wanted for a consumer, or the stream's limit if that is less.
func Inactive(c jetstream.StreamConfig, want time.Duration) time.Duration {
	return min(want, cmp.Or(c.ConsumerLimits.InactiveThreshold, want))
}

// Batch returns the number of messages that is wanted in one pull, or the server's max_request_batch if that is less.
// A larger pull is answered with a status that nats.go ignores.
func Batch(c jetstream.Consumer, want int) int {
	if info := c.CachedInfo(); info != nil && info.Config.MaxRequestBatch > 0 {
		return min(want, info.Config.MaxRequestBatch)
	}
	return want
}
