package consumer

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/nats-io/nats-server/v2/server"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// restartServer stops a server, calls whileDown with the directory of the stream's messages, and starts another.
func restartServer(t *testing.T, s *server.Server, whileDown func(messages string)) *server.Server {
	store := s.StoreDir()
	s.Shutdown()
	s.WaitForShutdown()
	whileDown(filepath.Join(store, "$G", "streams", "LOGS", "msgs"))
	return startServer(t, func(o *server.Options) { o.StoreDir = filepath.Dir(store) })
}

// storeEach stores n messages of a new run, and returns their records.
func storeEach(t *testing.T, s *server.Server, worker string, n uint64) (records []string) {
	w := newSender(t, s, worker)
	for _, seq := range span(1, n) {
		w.store(seq)
		records = append(records, fmt.Sprint(worker, " ", seq))
	}
	return records
}

func TestDurableReaderSkipsNoReusedSeqs(t *testing.T) {
	for name, added := range map[string]uint64{"behind the checkpoint": 1, "beyond the checkpoint": 6} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cfg := Config{Delivery: "stream", Durable: "d"}
			s := startServer(t, nil)
			makeStream(t, s)
			kept := storeEach(t, s, "kept", 1)
			synced := t.TempDir()
			s = restartServer(t, s, func(messages string) { testutil.Must(t, os.CopyFS(synced, os.DirFS(messages))) })
			c := start(t, s, cfg)
			expectNext(t, c, storeEach(t, s, "lost", 4)...)
			testutil.Must(t, c.Close())

			s = restartServer(t, s, func(messages string) {
				testutil.Must(t, os.RemoveAll(messages))
				testutil.Must(t, os.CopyFS(messages, os.DirFS(synced)))
			})
			later := storeEach(t, s, "later", added)
			c = start(t, s, cfg)
			if got := fmt.Sprint(take(t, c, 1)); !strings.Contains(got, "lost its last messages") {
				t.Fatalf("got %s, want a gap for the lost messages", got)
			}
			expectNext(t, c, append(kept, later...)...)
		})
	}
}

func TestDurableReaderResumesQuietlyAfterServerRestart(t *testing.T) {
	var warnings testutil.Buffer
	cfg := Config{Delivery: "stream", Durable: "d", ManualCommit: true}
	cfg.Diagnostics = slog.New(slog.NewTextHandler(&warnings, &slog.HandlerOptions{Level: slog.LevelWarn}))
	s := startServer(t, nil)
	makeStream(t, s)
	readAndCommit := func(worker string) {
		c := start(t, s, cfg)
		for _, want := range storeEach(t, s, worker, 2) {
			expectNext(t, c, want)
			testutil.Must(t, c.Commit(t.Context()))
		}
		testutil.Must(t, c.Close())
	}
	readAndCommit("before")
	s = restartServer(t, s, func(string) {})
	readAndCommit("after")
	if got := warnings.String(); got != "" {
		t.Errorf("got warnings, want none:\n%s", got)
	}
}
