package consumer

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
)

// A reader sends its pull requests itself, because the iterator of nats.go has a fixed size, and hides the messages that wait in
// it. One request is open at a time, since a message does not name its request.
//
// These are the statuses that nats-server sends for a pull request (server/consumer.go), and what a reader does:
//
//	100 Idle Heartbeat                            keeps waiting
//	408 Request Timeout, Interest Expired         waits for the messages that the status counts, then requests more
//	409 Batch Completed, ... Exceeds MaxBytes     likewise
//	409 Leadership Change, Consumer Deleted       replaces its cursor
//	409 Server Shutdown, 503 (no responders)      likewise
//	409 Exceeded MaxRequestBatch, ...             likewise, which fetches the changed limit
//	any other, such as 400 Bad Request,           warns of a refusal, and replaces its cursor after a pause
//	409 Exceeded MaxWaiting
//
// 404, 412, 423 and 408 Requests Pending answer options that a reader does not use.
//
// A status can overtake its messages: a replicated consumer sends a message only when a quorum has stored its delivery.
// If a change of leader discards such messages, the reader notices the silence, as it does for a lost request.

// pendingMessagesHeader is the header in which a status counts the part of a batch that will not be sent.
const pendingMessagesHeader = "Nats-Pending-Messages"

// A pullRequest is the body of $JS.API.CONSUMER.MSG.NEXT.
type pullRequest struct {
	Batch     int           `json:"batch"`
	MaxBytes  int           `json:"max_bytes,omitempty"`
	Expires   time.Duration `json:"expires"`
	Heartbeat time.Duration `json:"idle_heartbeat,omitempty"`
}

func (r pullRequest) send(nc *nats.Conn, subject, reply string) error {
	body, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return nc.PublishRequest(subject, reply, body)
}

func (f *feed) pullSubject(consumer string) string {
	api := "$JS.API"
	if domain := f.source.cfg.NATS.Domain; domain != "" {
		api = "$JS." + domain + ".API"
	}
	return api + ".CONSUMER.MSG.NEXT." + f.name + "." + consumer
}

// An openRequest is a request for which messages may still arrive.
type openRequest struct {
	pullRequest
	reply      string
	got        volume
	unsent     int  // so many messages of the batch will not come
	nothingFit bool // the first message is larger than MaxBytes
	ended      chan struct{}
}

// isComplete reports whether all messages have arrived. No status need follow a request that is filled exactly.
func (r *openRequest) isComplete() bool {
	return r.got.messages+r.unsent >= r.Batch || r.MaxBytes > 0 && r.got.bytes == r.MaxBytes
}

// A refusedError is a status that a new cursor would probably get again.
type refusedError struct{ error }

// applyStatus records what a status says of the request. An error ends the cursor.
func (r *openRequest) applyStatus(h nats.Header) error {
	status, description := h.Get("Status"), h.Get("Description")
	tooLarge := strings.Contains(description, "Exceeds MaxBytes")
	switch {
	case status == "100":
		return nil
	case status == "408", description == "Batch Completed", tooLarge:
		unsent, err := strconv.Atoi(h.Get(pendingMessagesHeader))
		if err != nil { // without a count, no message is known to be on its way
			unsent = r.Batch - r.got.messages
		}
		r.unsent = unsent
		r.nothingFit = tooLarge && unsent == r.Batch
		return nil
	}
	err := fmt.Errorf("pull messages: status %s %s", status, description)
	if isTransient(status, description) {
		return err
	}
	return refusedError{err}
}

func isTransient(status, description string) bool {
	switch description {
	case "Leadership Change", "Consumer Deleted", "Server Shutdown":
		return true
	}
	return status == "503" || strings.HasPrefix(description, "Exceeded MaxRequest")
}
