package otlpin

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// respondAsNeighbours sends what a user's streams and subscribers may reply.
func respondAsNeighbours(m *nats.Msg) {
	for _, reply := range []string{
		`{"stream":"ANALYTICS","seq":4}`,
		`{"stream":"ANALYTICS","seq":0,"error":{"description":"maximum messages exceeded"}}`,
		string(m.Data), "", "ok",
	} {
		_ = m.Respond([]byte(reply))
	}
}

func TestForeignRepliesAreIgnored(t *testing.T) {
	// The echo of this record looks like an acknowledgement.
	const record = `{"attributes":[{"key":"committed","value":{"intValue":1}}]}`
	r := newRig(t)
	for _, tt := range []struct {
		lastReply string
		status    int
		text      string
	}{
		{`{"committed":1}`, http.StatusOK, ""},
		{`{"stream":"LOGS","seq":4}`, http.StatusOK, ""},
		{`{"stream":"LOGS","error":{"description":"maximum bytes exceeded"}}`, http.StatusServiceUnavailable, "maximum bytes"},
	} {
		sub := testutil.Value(r.nc.Subscribe("logs.>", func(m *nats.Msg) {
			respondAsNeighbours(m)
			_ = m.Respond([]byte(tt.lastReply))
		}))
		testutil.Must(t, natsclient.Flush(r.nc))
		status, text, _ := r.post([]byte(request("", "", record)))
		if status != tt.status || !strings.Contains(text, tt.text) {
			t.Errorf("%s: got %d %s, want %d %s", tt.lastReply, status, text, tt.status, tt.text)
		}
		testutil.Must(t, sub.Unsubscribe())
	}
}

func TestForeignRepliesAloneAreNoAcknowledgement(t *testing.T) {
	r := newRig(t)
	sub := testutil.Value(r.nc.SubscribeSync("logs.etl.w1"))
	testutil.Must(t, natsclient.Flush(r.nc))
	ctx, cancel := context.WithCancel(testutil.Context(t))
	defer cancel()
	result := make(chan error, 1)
	go func() {
		result <- r.sender.request(ctx, natsMessage{identity: identity{app: "etl", worker: "w1"}, lines: []byte(`{"committed":1}`)})
	}()
	respondAsNeighbours(testutil.Value(sub.NextMsgWithContext(ctx)))
	testutil.Must(t, natsclient.Flush(r.nc))

	// Replies are handled in order, so the foreign ones have been seen once a later request has its own.
	err := r.sender.request(ctx, natsMessage{identity: identity{app: "web", worker: "w1"}})
	if err == nil || !strings.Contains(err.Error(), "no collector") {
		t.Errorf("got %v for an app without a collector, want an error that says so", err)
	}
	cancel()
	err = <-result
	if !errors.Is(err, context.Canceled) || !errors.Is(err, errForeignReply) {
		t.Errorf("got %v, want a wait until the context ends, and the foreign reply", err)
	}
	if n := len(r.sender.link.inbox.Load().pending); n != 0 {
		t.Errorf("got %d pending requests, want 0", n)
	}
}

// A sender's timeout may be shorter than ackTimeout.
func TestRetryOfAbandonedRequestIsRefusedOnlyDuringStall(t *testing.T) {
	for _, stalled := range []bool{true, false} {
		r := newRig(t)
		r.stalled.Store(stalled)
		round := []natsMessage{{identity: identity{app: "etl", worker: "w1"}, lines: []byte("{}\n")}}
		ctx, abandon := context.WithCancel(testutil.Context(t))
		var copies atomic.Int64
		testutil.Value(r.nc.Subscribe("logs.>", func(m *nats.Msg) {
			if copies.Add(1) == 1 {
				abandon()
			} else {
				_ = m.Respond([]byte(`{"committed":1}`))
			}
		}))
		testutil.Must(t, natsclient.Flush(r.nc))
		if r.sender.send(ctx, round) == nil {
			t.Fatal("a request succeeded without an acknowledgement")
		}

		r.stalled.Store(true)
		err := r.sender.send(testutil.Context(t), round)
		if sentAgain := copies.Load() > 1; sentAgain == stalled {
			t.Errorf("abandoned with stalled=%v: the collector got %d copies, and the retry returned %v", stalled, copies.Load(), err)
		}
		r.stalled.Store(false)
		testutil.Must(t, r.sender.send(testutil.Context(t), round))
	}
}

// Only a message that is written ends some stalls, so the collector must get one.
func TestUnsentRequestDoesNotBlockNextDuringStall(t *testing.T) {
	r := newRig(t)
	r.stalled.Store(true)
	var answer atomic.Value
	answer.Store(`{"committed":1}`)
	r.replyWith(&answer)
	round := []natsMessage{{identity: identity{app: "etl", worker: "w1"}, lines: []byte("{}\n")}}
	ctx, abandon := context.WithCancel(testutil.Context(t))
	abandon()
	if r.sender.send(ctx, round) == nil {
		t.Error("an abandoned request succeeded")
	}
	testutil.Must(t, r.sender.send(testutil.Context(t), round))
}
