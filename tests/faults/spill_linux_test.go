package faults

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// spillRig is a collector, and a small disk for a worker's buffer.
type spillRig struct {
	*harness.Rig
	disk *harness.Tmpfs
}

func newSpillRig(t *testing.T) spillRig {
	disk := tmpfs(t, 128<<20)
	return spillRig{harness.External(t, harness.CollectorSpec{Delivery: "direct"}), disk}
}

// worker starts a worker that drops records at once when its buffer is full. Each record is about 2 kB.
func (r spillRig) worker(name, buffer string) *harness.Worker {
	return r.Worker(name, harness.WorkerSpec{Payload: 1500}, "LOGBRAID_BUFFER="+buffer, "LOGBRAID_BUFFER_DIR="+r.disk.Dir, "LOGBRAID_OVERFLOW=shed")
}

func (r spillRig) free() {
	testutil.Must(r.T, os.Remove(filepath.Join(r.disk.Dir, "filler")))
}

// files returns the names of the buffer files, and their total length.
func (r spillRig) files() (names string, size int64) {
	paths, _ := filepath.Glob(filepath.Join(r.disk.Dir, "*.ring*"))
	for _, path := range paths {
		if st, err := os.Stat(path); err == nil {
			names, size = names+" "+st.Name(), size+st.Size()
		}
	}
	return names, size
}

// drain delivers a dead worker's buffer by starting another worker.
func (r spillRig) drain() *harness.Worker {
	next := r.worker("w2", "16MiB")
	r.Finish(next)
	return next
}

// A kill loses the records that are only in memory, and the log has their exact number.
func TestKilledWhileBufferIsInMemory(t *testing.T) {
	long.Costly(t)
	for _, buffer := range []string{"unlimited", "16MiB"} {
		t.Run(buffer, func(t *testing.T) {
			r := newSpillRig(t)
			w := r.worker("w1", buffer)
			w.Log(10)
			w.Flush()
			r.Server.Pause()
			w.Log(100)
			fill(t, r.disk.Dir)
			w.Log(2000)
			w.Kill()
			r.free()
			r.Server.Continue()
			next := r.drain()
			stats := r.CheckLossIsReported()
			if stats.Lost == 0 || stats.Lost > 2000 || stats.Verdict.State != verdict.Incomplete {
				t.Errorf("%d are lost, and the verdict is %+v", stats.Lost, stats.Verdict)
			}
			if names, _ := r.files(); names != "" || !strings.Contains(next.Stderr(), "while the disk was full") {
				t.Errorf("left behind:%s\n%s", names, next.Stderr())
			}
		})
	}
}

// Once the disk has space, the buffer moves back to it and is unlimited again. An outage with twice as much data as fits in
// memory, followed by a kill, loses nothing.
func TestLongOutageAfterFullDisk(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	for _, when := range []string{"before the start", "later"} {
		t.Run(when, func(t *testing.T) {
			t.Parallel()
			r := newSpillRig(t)
			if when != "later" {
				fill(t, r.disk.Dir)
			}
			w := r.worker("w1", "unlimited")
			w.Log(10)
			w.Flush()
			if when == "later" {
				fill(t, r.disk.Dir)
			}
			r.Server.Pause()
			w.Log(5000) // more than one segment
			harness.Until(t, "the warning", func() bool { return strings.Contains(w.Stderr(), "kept in memory") })
			r.free()
			harness.Until(t, "the buffer to be on disk", func() bool {
				_, size := r.files()
				return size >= int64(w.Stats().BufferUsed)
			})
			w.Log(15_000)
			if s := w.Stats(); s.Dropped > 0 || s.BufferUsed < 32<<20 {
				t.Fatalf("%+v", s)
			}
			w.Kill()
			r.Server.Continue()
			next := r.worker("w2", "16MiB") // wait before closing it: Close gives a slow collector only two seconds
			harness.Until(t, "the dead worker's buffer to be delivered", func() bool {
				names, _ := r.files()
				return !strings.Contains(names, " w1-")
			})
			r.Finish(next)
			if stats := r.Check(); stats.Verdict.State != verdict.Complete {
				t.Errorf("%+v", stats.Verdict)
			}
		})
	}
}

// The worker never had a buffer file, so no count of its records survives the kill. Only a marker file does.
func TestKilledWithoutBufferFile(t *testing.T) {
	r := newSpillRig(t)
	fill(t, r.disk.Dir)
	w := r.worker("w1", "unlimited")
	w.Log(10)
	w.Flush()
	r.Server.Pause()
	w.Log(100)
	w.Kill()
	r.free()
	r.Server.Continue()
	next := r.drain()
	if names, _ := r.files(); !strings.HasSuffix(names, "-memory.ring.damaged") || !strings.Contains(next.Stderr(), "while the disk was full") {
		t.Errorf("left behind:%s\n%s", names, next.Stderr())
	}
	for _, run := range r.Collector.Stats().Runs {
		if run.Worker == "w1" && run.Ended {
			t.Errorf("the run counts as closed: %+v", run)
		}
	}
}
