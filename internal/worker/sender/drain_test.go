package sender

import (
	"context"
	"errors"
	"net"
	"path/filepath"
	"testing"

	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/pkg/natsserver"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestDrainInterruptedBetweenFilesFailsIfOneIsLeft(t *testing.T) {
	server := testutil.Value(net.Listen("tcp", "127.0.0.1:0"))
	defer server.Close()
	cfg := DrainConfig{Dir: t.TempDir(), Target: Target{NATS: natsserver.Config{URL: "nats://" + server.Addr().String()}}}
	var last *ring.Ring
	for _, worker := range []string{"w1", "w2"} {
		id := record.Identity{App: "etl", Worker: worker, Run: deriveRunID(worker)}
		last = testutil.Value(ring.CreateOrSpill(filepath.Join(cfg.Dir, ring.FileName(id)), 64<<10, ring.Owner{Identity: id}))
		defer last.Close()
		testutil.Value(last.Append([]byte(`{"msg":"m"`), 100))
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := Drain(ctx, cfg); err != nil {
		t.Errorf("got %v, although all files are in use", err)
	}

	testutil.Must(t, last.Close())
	_, err := Drain(ctx, cfg)
	if kept, ok := errors.AsType[*UndeliveredError](err); !ok || kept.Records != 1 || !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want an error for the record of w2", err)
	}
}
