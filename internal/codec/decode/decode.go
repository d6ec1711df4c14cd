// Package decode turns a NATS message into records, in the same way for the collector and for consumers. Deduplication is
// left to the caller.
package decode

import (
	"bytes"
	"encoding/json"
	"errors"
	"strings"

	"github.com/logbraid/logbraid/internal/format/compress"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// Header returns the Logbraid header, and whether there is one. A message without it is foreign.
func Header(headers map[string][]string) (header string, isBatch bool) {
	values := headers[wire.HeaderName]
	return strings.Join(values, "\n"), len(values) > 0 // joining makes a repeated header invalid
}

// Identity returns the identity of b's publisher. The subject must already be under prefix; see wire.ReplacePrefix.
func Identity(prefix, subject string, b wire.Batch) (record.Identity, error) {
	app, worker, err := wire.ParseSubject(prefix, subject)
	return record.Identity{App: app, Worker: worker, Run: b.Run}, err
}

// Lines returns the lines of a batch, checked against its header and the trailer of its run (wire.AppendTrailer). A compressed
// payload is decoded into scratch if that has the capacity. Lines that fail the check are returned with the error.
func Lines(scratch []byte, b wire.Batch, payload, trailer []byte) (lines []byte, err error) {
	lines, err = Payload(scratch, b, payload)
	if err != nil {
		return nil, err
	}
	return lines, b.Check(lines, trailer)
}

// Payload is [Lines] without the check.
func Payload(scratch []byte, b wire.Batch, payload []byte) ([]byte, error) {
	if b.Enc == "" {
		return payload, nil
	}
	return compress.Decode(scratch, payload)
}

// ErrServerReply is the reason for rejecting a message for which IsServerReply is true.
var ErrServerReply = errors.New("a reply from the NATS server to a request that had this reply subject")

// IsServerReply reports whether a message is a JetStream reply. The server sends a reply to any subject that a request
// names, even one that the requester may not publish to. Without this check, the reply would be stored as a record of the
// worker that owns the subject.
func IsServerReply(headers map[string][]string, data []byte) bool {
	if headers["Status"] != nil || headers["Nats-Stream"] != nil || bytes.HasPrefix(data, []byte(`{"type":"io.nats.jetstream.api.`)) {
		return true
	}
	if !bytes.HasPrefix(data, []byte(`{"stream":`)) && !bytes.HasPrefix(data, []byte(`{"error":`)) {
		return false
	}
	var ack struct {
		Error     map[string]json.RawMessage
		Stream    *string
		Seq       *uint64
		Domain    string
		Duplicate bool
	}
	d := json.NewDecoder(bytes.NewReader(data))
	d.DisallowUnknownFields()              // a record has other fields
	if d.Decode(&ack) != nil || d.More() { // a batch has more values
		return false
	}
	return ack.Stream != nil && (ack.Seq != nil || ack.Error != nil)
}
