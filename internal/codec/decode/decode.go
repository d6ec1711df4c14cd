// Package decode turns a NATS message into records, in the same way for the collector and for consumers. Which of a
// batch's records are new is for the caller to decide.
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
func Header(headers map[string][]string) (header string, batch bool) {
	values := headers[wire.HeaderName]
	return strings.Join(values, "\n"), len(values) > 0 // two headers read like none that is valid
}

// Identity returns whose batch b is, by a subject that wire.Rebase has brought under the prefix.
func Identity(prefix, subject string, b wire.Batch) (record.Identity, error) {
	app, worker, err := wire.ParseSubject(prefix, subject)
	return record.Identity{App: app, Worker: worker, Run: b.Run}, err
}

// Lines returns the lines of a batch, checked against its header and the tail of its run (wire.AppendTail). A compressed
// payload is decoded into scratch if that has the capacity. Lines that fail the check are returned with the error.
func Lines(scratch []byte, b wire.Batch, payload, tail []byte) (lines []byte, err error) {
	if lines = payload; b.Enc != "" {
		if lines, err = compress.Decode(scratch, payload); err != nil {
			return nil, err
		}
	}
	return lines, b.Check(lines, tail)
}

// ErrServerAnswer is why a message is rejected for which IsServerAnswer holds.
var ErrServerAnswer = errors.New("a reply from the NATS server to a request that had this reply subject")

// IsServerAnswer recognizes what JetStream answers. The server sends it to whatever subject a request names, also to one that the user who asks may
// not publish to: it would be written as a record of the worker whose subject that is.
func IsServerAnswer(headers map[string][]string, data []byte) bool {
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
	d.DisallowUnknownFields()              // a record has more
	if d.Decode(&ack) != nil || d.More() { // and so has a batch
		return false
	}
	return ack.Stream != nil && (ack.Seq != nil || ack.Error != nil)
}
