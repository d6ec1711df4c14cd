package otlpin

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// ackTimeout is below the ten seconds after which SDKs abandon a request.
const ackTimeout = 8 * time.Second

// errForeignReply marks the reply of a user's stream or subscriber. The acknowledgement may still follow it.
var errForeignReply = errors.New("the reply is not from the collector or its stream")

// A sender is shared by all requests.
type sender struct {
	Config
	link    *link
	failing atomic.Bool // the last round was not acknowledged
}

// maxPayload returns the largest message that the server accepts, leaving room for a stream's headers. Before the first
// connection the limit is unknown, but nothing can be sent then anyway.
func (s *sender) maxPayload() int {
	if limit := int(s.link.conn().MaxPayload()); limit > 0 {
		return min(limit, 1<<20) - 256
	}
	return 1 << 20
}

// send returns when every message is acknowledged. They are in flight together, so that one commit can cover them all.
func (s *sender) send(ctx context.Context, round []natsMessage) error {
	if err := ctx.Err(); err != nil {
		return unacknowledged(err)
	}
	errs := make([]error, len(round))
	var requests sync.WaitGroup
	for i, m := range round {
		requests.Go(func() { errs[i] = s.request(ctx, m) })
	}
	requests.Wait()
	err := cmp.Or(errs...)
	failed := err != nil && (ctx.Err() == nil || s.Stalled()) // during a stall, a sender may time out before we do
	if s.failing.Swap(failed) != failed && failed {
		s.Diagnostics.Warn("the OTLP input cannot deliver records; asking senders to retry", "error", err)
	}
	if err != nil {
		return unacknowledged(err)
	}
	return nil
}

func unacknowledged(cause error) error {
	return &refusal{http.StatusServiceUnavailable, "the records were not acknowledged: " + cause.Error()}
}

func (s *sender) request(ctx context.Context, m natsMessage) error {
	// A stalled collector keeps every copy of a retried foreign message, and would write them all.
	if s.failing.Load() && s.Stalled() {
		return errors.New("the collector cannot write the log")
	}
	ctx, cancel := context.WithTimeout(ctx, ackTimeout)
	defer cancel()
	var replyErr error // of the last reply
	in := s.link.inbox.Load()
	err := in.request(ctx, wire.Subject(s.Prefix, m.app, m.worker), m.lines, func(reply *nats.Msg) bool {
		replyErr = s.checkAck(reply, m)
		return !errors.Is(replyErr, errForeignReply)
	})
	switch {
	case err == nil:
		return replyErr
	case !in.nc.IsConnected():
		return errNotConnected
	case replyErr != nil:
		return fmt.Errorf("%w; %w", err, replyErr)
	case natsconn.SubscriptionErr(in.nc) == nil && errors.Is(in.nc.LastError(), nats.ErrPermissionViolation):
		return fmt.Errorf("%w; give the input a user that may publish records (LOGBRAID_OTLP_NATS_USER)", in.nc.LastError())
	}
	return err
}

// checkAck checks that reply acknowledges m, and is from the collector or from the stream that the collector reads.
func (s *sender) checkAck(reply *nats.Msg, m natsMessage) error {
	data := reply.Data
	if len(data) == 0 && reply.Header.Get("Status") == "503" {
		return fmt.Errorf("no collector or stream receives the app %q", m.app)
	}
	if bytes.Equal(data, m.lines) { // a record's attributes may look like an acknowledgement
		return fmt.Errorf("%w: it is another subscriber's echo", errForeignReply)
	}
	var ack struct {
		Committed *uint64
		Stream    string
		Seq       uint64
		Error     *struct{ Description string }
	}
	_ = json.Unmarshal(data, &ack) // invalid JSON leaves ack empty, which is rejected below
	own, _, _ := strings.Cut(s.Stream, "@")
	stream, _, _ := strings.Cut(ack.Stream, "@")
	switch {
	case ack.Error != nil && (stream == own || stream == ""):
		return fmt.Errorf("the stream rejected them: %s", ack.Error.Description)
	case ack.Committed != nil, ack.Seq > 0 && stream == own:
		return nil
	}
	return fmt.Errorf("%w: %q", errForeignReply, jsonline.Clip(string(data), 128))
}
