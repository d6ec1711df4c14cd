package sender

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/natsserver"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// leaveBuffers leaves two unlimited buffers of several segments, and returns their lines.
func leaveBuffers(t *testing.T, url string) (cfg DrainConfig, lines string) {
	cfg = DrainConfig{Dir: t.TempDir(), AckTimeout: testutil.Timeout}
	cfg.NATS.URL = url
	var all []byte
	for _, worker := range []string{"w1", "w2"} {
		id := record.Identity{App: "etl", Worker: worker, Run: deriveRunID(worker)}
		owner := ring.Owner{Identity: id, SubjectPrefix: wire.DefaultPrefix, UnlimitedBuffer: true}
		r := testutil.Value(ring.Create(filepath.Join(cfg.Dir, ring.FileName(id)), 64<<10, owner))
		for n := range uint64(200) {
			body := fmt.Appendf(nil, `{"msg":"%s-%d","pad":"%1000s"`, worker, n, "")
			testutil.Value(r.Append(body, 100))
			all = wire.AppendSeqEnd(wire.AppendTrailer(append(all, body...), id), n+1)
		}
		r.Seal()
		testutil.Must(t, r.Close())
	}
	return cfg, string(all)
}

// acknowledge replies like a collector, and rejects the batches that contain the text.
func acknowledge(t *testing.T, nc *nats.Conn, rejected string) {
	testutil.Value(nc.Subscribe("logs.>", func(m *nats.Msg) {
		b := testutil.Value(wire.ParseBatch(m.Header.Get(wire.HeaderName)))
		ack := wire.Ack{Kind: wire.AckCommitted, Run: b.Run, Seq: b.Last}
		if rejected != "" && bytes.Contains(m.Data, []byte(rejected)) {
			ack = wire.Ack{Kind: wire.AckReject, Run: b.Run, Reason: "malformed"}
		}
		_ = m.Respond(wire.AppendAck(nil, ack))
	}))
	testutil.Must(t, natsclient.Flush(nc))
}

// A refusalCounter is the log of a NATS server, of which it uses only the errors.
type refusalCounter struct{ atomic.Int64 }

func (c *refusalCounter) Errorf(format string, args ...any) {
	if strings.Contains(fmt.Sprintf(format, args...), "Publish Violation") {
		c.Add(1)
	}
}
func (*refusalCounter) Noticef(string, ...any) {}
func (*refusalCounter) Warnf(string, ...any)   {}
func (*refusalCounter) Fatalf(string, ...any)  {}
func (*refusalCounter) Debugf(string, ...any)  {}
func (*refusalCounter) Tracef(string, ...any)  {}

func TestRefusedBuffersArePrintedOnceAndRetriedOnlyWithFallback(t *testing.T) {
	var allowed *server.Options
	s := natsserver.Start(t, func(o *server.Options) {
		o.Users = []*server.User{{Username: "worker", Password: "secret"}}
		o.NoAuthUser = "worker"
		allowed = o.Clone()
		o.Users[0].Permissions = &server.Permissions{Publish: &server.SubjectPermission{Deny: []string{"logs.>"}}}
	})
	acknowledge(t, natsclient.Connect(t, s.ClientURL()), "")
	cfg, want := leaveBuffers(t, s.ClientURL())
	if _, err := Drain(t.Context(), cfg); !errors.As(err, new(*UndeliveredError)) {
		t.Fatalf("without a fallback: got %v, want it to give up", err)
	}

	var refusals refusalCounter
	s.SetLogger(&refusals, false, false)
	var printed strings.Builder
	cfg.Fallback = &printed
	done := make(chan error, 1)
	go func() {
		_, err := Drain(t.Context(), cfg)
		done <- err
	}()
	testutil.Until(t, "a third round", func() bool { return refusals.Load() > 4 || len(done) > 0 })
	testutil.Must(t, s.ReloadOptions(allowed))
	testutil.Must(t, <-done)
	if printed.String() != want {
		t.Errorf("got %d printed bytes, want the %d of both buffers", printed.Len(), len(want))
	}
	if left := testutil.Value(ring.List(cfg.Dir, "")); len(left) > 0 {
		t.Errorf("got %d undelivered buffers, want none", len(left))
	}
}

func TestFallbackGetsTheBuffersThatADrainLeaves(t *testing.T) {
	s := natsserver.Start(t, nil)
	for name, prepare := range map[string]func(*DrainConfig, context.CancelFunc){
		"interrupted": func(_ *DrainConfig, interrupt context.CancelFunc) { interrupt() },
		"of an unknown log": func(cfg *DrainConfig, _ context.CancelFunc) {
			cfg.FoundDirs = []string{cfg.Dir}
			cfg.Dir = t.TempDir()
		},
	} {
		cfg, want := leaveBuffers(t, s.ClientURL())
		var printed strings.Builder
		cfg.Fallback = &printed
		ctx, cancel := context.WithCancel(t.Context())
		prepare(&cfg, cancel)
		_, err := Drain(ctx, cfg)
		cancel()
		if printed.String() != want {
			t.Errorf("%s: got %d printed bytes, want the %d of both buffers (error: %v)", name, printed.Len(), len(want), err)
		}
	}
}

func TestFallbackGetsARejectedRecordAndNoDeliveredOne(t *testing.T) {
	s := natsserver.Start(t, nil)
	acknowledge(t, natsclient.Connect(t, s.ClientURL()), `"w2-7"`)
	cfg, _ := leaveBuffers(t, s.ClientURL())
	var printed strings.Builder
	cfg.Fallback = &printed
	_, err := Drain(t.Context(), cfg)
	testutil.Must(t, err)
	if got := printed.String(); strings.Count(got, "\n") != 1 || !strings.Contains(got, `"w2-7"`) {
		t.Errorf("got %.2000q, want only the record w2-7", got)
	}
}

func TestBufferIsRetriedOnlyOnceItIsPrinted(t *testing.T) {
	d := drainer{printed: map[string]bool{"printed.ring": true}}
	if got := d.ackTimeout("new.ring"); got != 5*time.Second {
		t.Errorf("without a fallback: got retries for %v, want 5s", got)
	}
	d.cfg.Fallback = new(strings.Builder)
	for path, want := range map[string]time.Duration{"new.ring": 0, "printed.ring": 5 * time.Second} {
		if got := d.ackTimeout(path); got != want {
			t.Errorf("%s: got retries for %v, want %v", path, got, want)
		}
	}
}
