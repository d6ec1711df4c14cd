package consumer

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// startWithRole starts a server with a stream, and a live reader of w1 that may not publish to the denied subjects.
func startWithRole(t *testing.T, denied ...string) (*server.Server, jetstream.Stream, *Consumer) {
	t.Helper()
	s := startServer(t, func(o *server.Options) {
		role := &server.Permissions{Publish: &server.SubjectPermission{Deny: denied}}
		o.Users = []*server.User{{Username: "admin"}, {Username: "reader", Password: "secret", Permissions: role}}
		o.NoAuthUser = "admin"
	})
	st := makeStream(t, s)
	cfg := Config{
		Delivery:    "stream",
		Filter:      record.Filter{Apps: []string{"etl"}, Workers: []string{"w1"}},
		Diagnostics: slog.New(slog.NewTextHandler(t.Output(), nil)),
	}
	cfg.NATS.URL = "nats://reader:secret@" + s.Addr().String()
	c, err := Start(t.Context(), cfg)
	testutil.Must(t, err)
	t.Cleanup(func() { c.Close() })
	return s, st, c
}

func TestLiveReaderWorksWithNarrowRole(t *testing.T) {
	const ack, info, remove = "$JS.ACK.>", "$JS.API.CONSUMER.INFO.>", "$JS.API.CONSUMER.DELETE.>"
	for _, tc := range []struct {
		name          string
		denied        []string
		wantEphemeral bool
	}{
		{"no ack", []string{ack}, true},
		{"no info", []string{info}, true},
		{"none of them", []string{ack, info, remove}, true},
		{"no delete", []string{remove}, false},
		{"no durable create", []string{"$JS.API.CONSUMER.DURABLE.>"}, false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			s, st, c := startWithRole(t, tc.denied...)
			w1, w2 := newSender(t, s, "w1"), newSender(t, s, "w2")
			w2.store(1)
			if slices.Contains(tc.denied, info) { // it finds that out at its first checkpoint
				<-c.stream.allFeeds()[0].checkpointing.Load().ctx.Done()
			}
			const batches = 1100 // by default the server waits after 1,000 without an acknowledgement
			var want []string
			for _, seq := range span(1, batches) {
				w1.store(seq)
				want = append(want, fmt.Sprint("w1 ", seq))
			}
			expectNext(t, c, want...)

			ephemeral := false
			for consumer := range st.ListConsumers(t.Context()).Info() {
				ephemeral = ephemeral || consumer.Config.Durable == ""
			}
			if ephemeral != tc.wantEphemeral {
				t.Fatalf("the reader has an ephemeral consumer: got %t, want %t", ephemeral, tc.wantEphemeral)
			}
			if ephemeral { // the collector purges the other workers' messages without waiting for a checkpoint
				w2.store(2)
				testutil.Must(t, st.Purge(t.Context()))
				w1.store(batches + 1)
				expectNext(t, c, fmt.Sprint("w1 ", batches+1))
			}
		})
	}
}

func TestDenialExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r renewablePermission
		for _, minutes := range []time.Duration{1, 2, 4, 8, 16, 32, 60, 60} {
			request := r.current()
			r.deny()
			time.Sleep(minutes*time.Minute - time.Second)
			if !request.isDenied() || !r.current().isDenied() {
				t.Fatalf("the denial lasted less than %d minutes", minutes)
			}
			time.Sleep(time.Second)
			if r.current().isDenied() {
				t.Fatalf("the denial lasted more than %d minutes", minutes)
			}
		}
		r.deny()
		r.renew()
		if r.current().isDenied() {
			t.Error("the denial outlasted a reconnect")
		}
	})
}

// These roles were enough for a durable reader of an earlier release. Only a reader that gets no second consumer warns.
func TestDurableReaderWorksWithNarrowRole(t *testing.T) {
	for name, wantWarnings := range map[string]int{"*": 0, "d": 1} {
		t.Run("consumer "+name, func(t *testing.T) {
			t.Parallel()
			s := startServer(t, func(o *server.Options) {
				role := &server.Permissions{Publish: &server.SubjectPermission{Allow: []string{
					"$JS.API.STREAM.INFO.LOGS",
					"$JS.API.CONSUMER.CREATE.LOGS." + name + ".>",
					"$JS.API.CONSUMER.INFO.LOGS." + name,
					"$JS.API.CONSUMER.MSG.NEXT.LOGS." + name,
					"$JS.ACK.>",
				}}}
				o.Users = []*server.User{{Username: "admin"}, {Username: "reader", Password: "secret", Permissions: role}}
				o.NoAuthUser = "admin"
			})
			makeStream(t, s)
			w := newSender(t, s, "w1")
			cfg := Config{Delivery: "stream", Durable: "d"}
			cfg.NATS.URL = "nats://reader:secret@" + s.Addr().String()
			for _, seq := range span(1, 3) {
				var warnings testutil.Buffer
				cfg.Diagnostics = slog.New(slog.NewTextHandler(&warnings, &slog.HandlerOptions{Level: slog.LevelWarn}))
				c := testutil.Value(Start(t.Context(), cfg))
				if seq > 1 {
					expectNext(t, c, fmt.Sprint("w1 ", seq-1))
				}
				w.store(seq)
				expectNext(t, c, fmt.Sprint("w1 ", seq))
				testutil.Must(t, c.Close())
				if got := strings.Count(warnings.String(), "\n"); got != wantWarnings {
					t.Errorf("got %d warnings, want %d:\n%s", got, wantWarnings, warnings.String())
				}
			}
		})
	}
}
