//go:build unix

package publisher_test

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestTruncatedBufferLosesOnlyUnsentRecords(t *testing.T) {
	if testutil.Race {
		t.Skip("a fault in an atomic store is fatal under the race detector")
	}
	for _, unsent := range []uint64{0, 3} {
		b := startServer(t)
		inFlight, truncated := make(chan struct{}), make(chan struct{})
		c := startCollector(t, b, func(n int, _ wire.Batch, _ []byte) action {
			if n == 1 {
				close(inFlight)
				<-truncated
			}
			return commit
		})
		cfg, diagnostics := config(b), new(testutil.Buffer)
		cfg.BufferDir = t.TempDir()
		cfg.Diagnostics = slog.New(slog.NewTextHandler(diagnostics, nil))
		p := open(t, cfg)
		p.Logger("").Info("in flight")
		<-inFlight
		for range unsent {
			p.Logger("").Info("unsent")
		}
		testutil.Must(t, os.Truncate(filepath.Join(cfg.BufferDir, ring.FileName(p.Identity())), 0))
		p.Logger("").Info("later")
		close(truncated)

		var lost uint64
		err := p.Close(testutil.Context(t))
		if unacked, ok := errors.AsType[*publisher.UnackedError](err); ok && unacked.Records == 0 {
			lost = unacked.Lost
		}
		if lost != unsent || (err == nil) != (unsent == 0) {
			t.Errorf("Close returned %v, want %d lost records", err, unsent)
		}
		if s := p.Stats(); s.Acked != 2 || s.Lost != unsent {
			t.Errorf("stats are %+v, want 2 acknowledged and %d lost records", s, unsent)
		}
		if run := c.run(p.Identity()); !slices.Equal(run.seqs, []uint64{1, unsent + 2}) || run.lost != unsent || !run.ended {
			t.Errorf("the collector has %+v, want two records and %d lost", run, unsent)
		}
		if strings.Contains(diagnostics.String(), "records are lost") != (unsent > 0) {
			t.Errorf("with %d lost records, the diagnostics are %q", unsent, diagnostics.String())
		}
		checkNoFiles(t, cfg.BufferDir)
	}
}

func TestCloseDoesNotCallTruncatedRecordsKept(t *testing.T) {
	if testutil.Race {
		t.Skip("a fault in an atomic store is fatal under the race detector")
	}
	cfg := config(startServer(t)) // without a collector
	cfg.BufferDir = t.TempDir()
	p := open(t, cfg)
	for range 5 {
		p.Logger("").Info("lost")
	}
	testutil.Must(t, os.Truncate(filepath.Join(cfg.BufferDir, ring.FileName(p.Identity())), 0))
	p.Logger("").Info("kept")
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
	defer cancel()
	_ = p.Close(ctx)
	<-p.Finished()
	err := p.Close(testutil.Context(t))
	if unacked, ok := errors.AsType[*publisher.UnackedError](err); !ok || unacked.Records != 1 || unacked.Lost != 5 || unacked.Kept == "" {
		t.Errorf("Close returned %v, want 1 record kept and 5 lost", err)
	}
}
