package faults

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The disk of the embedded server's store fills up, and later grows. JetStream stops and does not recover by itself. The
// master reports that, the workers keep their records, and the master restarts the server once there is space.
func TestStreamStoreFull(t *testing.T) {
	t.Parallel()
	if err := harness.CanMount(); err != nil {
		t.Skip(err)
	}
	dir := t.TempDir()
	store := filepath.Join(dir, ".logbraid", "stream")
	testutil.Must(t, os.MkdirAll(store, 0o700))
	disk := harness.MountTmpfsAt(t, store, 8<<20)
	r := harness.Embedded(t, harness.MasterSpec{Dir: dir, Delivery: "stream"})
	w := r.Worker("w1", harness.SteadyLoad)
	w.Log(1000)
	w.Flush()
	// A filler file takes all free space, including any that is freed later.
	filler, err := os.Create(filepath.Join(store, "filler"))
	testutil.Must(t, err)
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
	w.WaitLogged() // the records fit in the buffer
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

// An embedded server's stream shares the log's disk, so its default limit is a third of that disk. An explicit limit is
// kept.
func TestSmallDiskCapsTheStream(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		set         int64
		least, most uint64
	}{{0, 15 << 20, 16 << 20}, {1 << 30, 1 << 30, 1 << 30}} {
		r := harness.Embedded(t, harness.MasterSpec{Dir: filepath.Join(tmpfs(t, 48<<20).Dir, "logs"), Delivery: "stream", MaxBytes: tt.set})
		w := r.Worker("w1", harness.WorkerSpec{})
		w.Log(100)
		r.Finish(w)
		if got := r.Check().Stream.MaxBytes; got < tt.least || got > tt.most {
			t.Errorf("with MaxBytes %d on a disk of 48 MiB the limit is %d", tt.set, got)
		}
	}
}
