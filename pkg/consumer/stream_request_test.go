package consumer

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// awaitingThree returns a member's prefetcher that has requested three messages, and will request no more.
func awaitingThree() *prefetcher {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	open := &openRequest{pullRequest: pullRequest{Batch: 3, MaxBytes: 1000}, reply: "inbox.1", ended: make(chan struct{})}
	return &prefetcher{ctx: ctx, kind: groupMember, open: open}
}

func statusMessage(line, pending string) *nats.Msg {
	status, description, _ := strings.Cut(line, " ")
	header := nats.Header{"Status": {status}, "Description": {description}, "Nats-Pending-Messages": {pending}}
	return &nats.Msg{Subject: "inbox.1", Header: header}
}

func TestRequestStaysOpenForMessagesThatItsStatusOvertakes(t *testing.T) {
	for _, c := range []struct {
		status, pending string
		messages        int
		nextIsLarge     bool
	}{
		{"100 Idle Heartbeat", "", 3, false},
		{"409 Batch Completed", "0", 3, false},
		{"409 Message Size Exceeds MaxBytes", "1", 2, false},
		{"409 Message Size Exceeds MaxBytes", "3", 0, true},
		{"408 Request Timeout", "2", 1, false},
		{"408 Request Timeout", "3", 0, false},
		{"408 Request Timeout", "", 0, false},
		{"408 Interest Expired", "1", 2, false},
	} {
		for statusAt := range c.messages + 1 {
			p := awaitingThree()
			for i := range c.messages + 1 {
				if i == statusAt {
					p.receive(statusMessage(c.status, c.pending))
					continue
				}
				if p.open == nil {
					t.Errorf("%+v, status after %d messages: the request ended before a message, want it open", c, statusAt)
				}
				p.receive(&nats.Msg{Subject: "logs.etl.w1", Reply: "ack"})
			}
			if p.open != nil || p.err != nil || p.nextIsLarge != c.nextIsLarge {
				t.Errorf("%+v, status after %d messages: got request %v, error %v and nextIsLarge %t, want neither request nor error",
					c, statusAt, p.open, p.err, p.nextIsLarge)
			}
		}
	}
}

func TestOtherStatusesEndTheCursor(t *testing.T) {
	for status, refused := range map[string]bool{
		"409 Leadership Change":                    false,
		"409 Consumer Deleted":                     false,
		"409 Server Shutdown":                      false,
		"409 Exceeded MaxRequestBatch of 2":        false,
		"409 Exceeded MaxRequestExpires of 1s":     false,
		"409 Exceeded MaxRequestMaxBytes of 10":    false,
		"503":                                      false,
		"409 Exceeded MaxWaiting":                  true,
		"409 Consumer is push based":               true,
		"400 Bad Request - Priority Group missing": true,
	} {
		p := awaitingThree()
		p.receive(statusMessage(status, "1"))
		if p.open != nil || p.err == nil || errors.As(p.err, new(refusedError)) != refused {
			t.Errorf("%s: got request %v and error %#v, want only an error (a refusal: %t)", status, p.open, p.err, refused)
		}
	}
}

func TestRefusedMemberWarnsOnceAndKeepsRetrying(t *testing.T) {
	withSlowLink(t, raisedWriteDeadline, func(l *slowLink) {
		js := natsclient.JetStream(l.worker.nc)
		testutil.Value(js.CreateConsumer(l.Context(), "LOGS", jetstream.ConsumerConfig{
			Durable:        "g",
			FilterSubject:  "logs.>",
			PriorityPolicy: jetstream.PriorityPolicyOverflow,
			PriorityGroups: []string{"urgent"},
		}))
		pulls := testutil.Value(l.worker.nc.SubscribeSync("$JS.API.CONSUMER.MSG.NEXT.>"))
		l.worker.store(1)
		c := l.start(Config{Group: "g"})
		ctx, cancel := context.WithTimeout(l.Context(), 5*time.Second)
		defer cancel()
		for rec, err := range c.Records(ctx) {
			l.Fatalf("got %s, want nothing", describe(rec, err))
		}
		if got := l.warnings.String(); strings.Count(got, "Priority Group missing") != 1 {
			l.Errorf("got the warnings %q, want the server's reason once", got)
		}
		if got, _, _ := pulls.Pending(); got < 2 || got > 6 {
			l.Errorf("got %d pull requests in 5 s, want 2 to 6", got)
		}
		testutil.Must(l, js.DeleteConsumer(l.Context(), "LOGS", "g"))
		l.expect(c, 1, 1, 10*time.Second)
	})
}
