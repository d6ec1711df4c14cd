package faults

import (
	"path/filepath"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
)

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
