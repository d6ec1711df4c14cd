//go:build unix

package faults

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
)

// This file damages what is on the disk while the process that wrote it is dead. Every byte of each format is damaged by the tests of
// internal/store/logdir and internal/store/ring.

func change(t *testing.T, path string, how func([]byte) []byte) {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, how(b), 0o644); err != nil {
		t.Fatal(err)
	}
}

func flip(b []byte) []byte { b[len(b)/2] ^= 0x10; return b }

// The collector's successor finds its files damaged, says so, and goes on where it was: nothing is missing but what the damage took, and that
// is there again when the damage is undone.
func TestFilesDamagedUnderLoad(t *testing.T) { harness.Both(t, filesDamaged) }

func filesDamaged(t *testing.T, delivery string) {
	r := harness.External(t, harness.CollectorSpec{Delivery: delivery})
	w := r.Worker("w1", harness.Steady)
	journal := []string{filepath.Join(r.Collector.Dir, ".logbraid", "journal")}
	logs := []string{r.Logs[0].Path, r.Logs[1].Path}
	for _, damage := range []struct {
		what  string
		files []string
		how   func([]byte) []byte
		told  bool // for what any crash may leave, a note will do
	}{
		{"half a line behind the logs", logs, func(b []byte) []byte { return append(b, `{"time":"2026-11-21T`...) }, false},
		{"zeros behind the logs", logs, func(b []byte) []byte { return append(b, make([]byte, 5000)...) }, false},
		{"the journal cut by its last entry", journal, func(b []byte) []byte { return b[:max(len(b)-30, 0)] }, true},
		{"the journal cut to nothing", journal, func(b []byte) []byte { return nil }, true},
		{"the journal flipped", journal, flip, true},
		{"garbage behind the journal", journal, func(b []byte) []byte { return append(b, "garbage"...) }, false},
	} {
		w.Log(100)
		r.Written(w)
		r.Collector.Kill()
		for _, path := range damage.files {
			change(t, path, damage.how)
		}
		told := func() int { return strings.Count(r.Collector.Stderr(), `msg="journal damaged"`) }
		before := told()
		r.Collector.Restart()
		if damage.told {
			harness.Until(t, "the collector to speak of "+damage.what, func() bool { return told() > before })
		}
		w.Log(100)
	}
	w.Log(100)
	r.Written(w)
	r.Collector.Kill()
	committed := 0
	undo := func(b []byte) []byte { b[committed-10] ^= 0x10; return b }
	change(t, logs[0], func(b []byte) []byte { committed = len(b); return undo(b) })
	r.Collector.Restart()
	w.Log(100)
	r.Finish(w)
	r.Collector.CatchUp()
	harness.Until(t, "the collector to speak of the flipped bit", func() bool { return strings.Contains(r.Collector.Stderr(), "log file damaged") })
	change(t, logs[0], undo)
	r.Check()
}

// A bit flips in the buffer file of a dead worker. The next one of its name sends what can be read; the log tells of the rest.
func TestBufferFileDamaged(t *testing.T) { harness.Both(t, bufferFileDamaged) }

func bufferFileDamaged(t *testing.T, delivery string) {
	r := harness.External(t, harness.CollectorSpec{Delivery: delivery})
	w := r.Worker("w1", harness.WorkerSpec{Payload: 60}, "LOGBRAID_BUFFER=1MiB", "LOGBRAID_BUFFER_DIR="+r.Buffers)
	w.Log(500)
	r.Written(w)
	r.Server.Pause()
	w.Log(500)
	w.Kill()
	files := r.Left()
	if len(files) != 1 {
		t.Fatalf("buffer files: %v", files)
	}
	change(t, files[0], func(b []byte) []byte {
		at := strings.LastIndex(string(b), `"pad":`) // in one of the last records
		at = strings.LastIndex(string(b[:at-5000]), `"pad":`)
		b[at] ^= 0x10
		return b
	})
	r.Server.Continue()
	w.Restart()
	w.Log(100)
	r.Finish(w)
	r.Drained()
	r.CheckLossIsTold()
}

// Bits flip in the store of the stream while the server is down. What it cannot read any more, and the collector had not read, is told as
// lost.
func TestStreamStoreDamaged(t *testing.T) {
	t.Parallel()
	store := t.TempDir()
	r := harness.At(harness.StartServer(t, harness.ServerSpec{Store: store}), harness.CollectorSpec{Delivery: "stream"})
	w := r.Worker("w1", harness.Steady)
	for range 3 {
		w.Log(500)
		r.Written(w)
		r.Collector.Kill()
		w.Log(500)
		w.Flush() // into the stream, and nowhere else
		r.Server.Kill()
		err := filepath.WalkDir(store, func(path string, d fs.DirEntry, err error) error {
			if info, e := os.Stat(path); e == nil && info.Size() > 0 && strings.HasSuffix(path, ".blk") {
				change(t, path, flip)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
		r.Server.Restart()
		r.Collector.Restart()
	}
	r.Finish(w)
	r.CheckLossIsTold()
}
