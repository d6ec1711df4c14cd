package publisher_test

import (
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/worker/sender"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/natsserver"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A refusedBufferRig has a dead worker's buffer of the app "echo", for which the user "admin" may publish, and "worker" may not.
type refusedBufferRig struct {
	t            *testing.T
	dir, address string
}

func newRefusedBufferRig(t *testing.T) refusedBufferRig {
	s := natsserver.Start(t, func(o *server.Options) {
		onlyETL := &server.Permissions{Publish: &server.SubjectPermission{Deny: []string{"logs.echo.*"}}}
		o.Users = []*server.User{{Username: "admin", Password: "pw"}, {Username: "worker", Password: "pw", Permissions: onlyETL}}
	})
	r := refusedBufferRig{t: t, dir: t.TempDir(), address: s.Addr().String()}
	collector := natsclient.Connect(t, r.as("admin").URL)
	testutil.Value(collector.Subscribe("logs.>", func(m *nats.Msg) {
		b := testutil.Value(wire.ParseBatch(m.Header.Get(wire.HeaderName)))
		_ = m.Respond(wire.AppendAck(nil, wire.Ack{Kind: wire.AckCommitted, Run: b.Run, Seq: b.Last}))
	}))
	testutil.Must(t, natsclient.Flush(collector))
	leftover(t, r.dir, record.Identity{App: "echo", Worker: "w1", Run: "0000000000"}, "logs", 3)
	return r
}

func (r refusedBufferRig) as(user string) natsconn.Config {
	return natsconn.Config{URL: "nats://" + user + ":pw@" + r.address}
}

// runJob starts and closes a worker of the app "etl", and returns its diagnostics from the level on.
func (r refusedBufferRig) runJob(user string, level slog.Level) string {
	var out strings.Builder
	cfg := publisher.Config{App: "etl", Worker: "w1", NATS: r.as(user), BufferDir: r.dir}
	cfg.Diagnostics = slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{Level: level}))
	publisher.SetDrainTimeout(&cfg, testutil.Timeout)
	mustClose(r.t, open(r.t, cfg))
	return out.String()
}

func TestRefusedBufferIsNamedByOneJobAndDeliveredOncePermitted(t *testing.T) {
	r := newRefusedBufferRig(t)
	if got := r.runJob("worker", slog.LevelError); got != "" {
		t.Errorf("a job that shows only errors: got %q, want nothing", got)
	}
	got := r.runJob("worker", slog.LevelWarn)
	drain, discard := strings.Index(got, "as a user who may publish to logs.echo.w1"), strings.Index(got, "delete w1-0000000000.*")
	if strings.Count(got, "\n") != 1 || !strings.Contains(got, r.dir) {
		t.Errorf("the first job that shows warnings: got %q, want one line with the directory", got)
	}
	if drain < 0 || discard < drain {
		t.Errorf("got %q, want the advice to drain, and then how to discard the buffer", got)
	}
	if got := r.runJob("worker", slog.LevelWarn); got != "" {
		t.Errorf("the next job: got %q, want nothing", got)
	}
	if got := r.runJob("admin", slog.LevelInfo); !strings.Contains(got, "run=0000000000 records=3") {
		t.Errorf("a job that may publish it: got %q, want 3 delivered records", got)
	}
	checkNoFiles(t, r.dir)
}

func TestDrainFailsOnARefusedBufferThatAJobHasNamed(t *testing.T) {
	r := newRefusedBufferRig(t)
	r.runJob("worker", slog.LevelWarn)
	var out strings.Builder
	log := slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{Level: slog.LevelWarn}))
	cfg := sender.DrainConfig{Dir: r.dir, Target: sender.Target{NATS: r.as("worker"), Diagnostics: log}, AckTimeout: testutil.Timeout}
	_, err := sender.Drain(testutil.Context(t), cfg)
	if refusal, ok := errors.AsType[*natsconn.PermissionError](err); !ok || refusal.Subject != "logs.echo.w1" {
		t.Errorf("got %v, want the refusal of logs.echo.w1", err)
	}
	if got := out.String(); strings.Count(got, "\n") != 1 || !strings.Contains(got, "as a user who may") {
		t.Errorf("got %q, want one warning with the remedy", got)
	}
	cfg.NATS = r.as("admin")
	testutil.Value(sender.Drain(testutil.Context(t), cfg))
	checkNoFiles(t, r.dir)
}
