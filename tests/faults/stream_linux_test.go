package faults

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
)

// The disk of the embedded server's store runs full, then grows. JetStream stops and does not start again by itself: the
// master says so, the workers keep their records, and when there is room the server is started again.
func TestStreamStoreFull(t *testing.T) {
	t.Parallel()
	if err := harness.CanMount(); err != nil {
		t.Skip(err)
	}
	dir := t.TempDir()
	store := filepath.Join(dir, ".logbraid", "stream")
	if err := os.MkdirAll(store, 0o700); err != nil {
		t.Fatal(err)
	}
	disk := harness.MountTmpfsAt(t, store, 8<<20)
	r := harness.Embedded(t, harness.MasterSpec{Dir: dir, Delivery: "stream"})
	w := r.Worker("w1", harness.Steady)
	w.Log(1000)
	w.Flush()
	// Somebody else's file takes what room there is, and what is freed meanwhile.
	filler, err := os.Create(filepath.Join(store, "filler"))
	if err != nil {
		t.Fatal(err)
	}
	defer filler.Close()
	fill := func() {
		for block := make([]byte, 4096); err == nil; {
			_, err = filler.Write(block)
		}
		err = nil
	}
	fill()
	w.BeginLog(10_000)
	harness.Until(t, "the master to say that the store is in trouble", func() bool {
		fill()
		return strings.Contains(r.Master.Stderr(), "the stream's store has failed")
	})
	w.WaitLogged() // the buffer takes it
	if s := w.Stats(); s.Acked == s.Logged {
		t.Error("everything is acknowledged by a server that has no room")
	}
	disk.Resize(64 << 20)
	harness.Until(t, "the server to be started again", func() bool { return strings.Contains(r.Master.Stderr(), "the NATS server was restarted") })
	w.Log(1000)
	r.Finish(w)
	if s := r.Check(); s.Stream.Trouble != "" {
		t.Errorf("still in trouble: %s", s.Stream.Trouble)
	}
}
