//go:build unix

package faults

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// These tests corrupt files while the process that wrote them is dead. The tests in internal/store/logdir and
// internal/store/ring corrupt every byte of each format.

func change(t *testing.T, path string, how func([]byte) []byte) {
	t.Helper()
	b, err := os.ReadFile(path)
	testutil.Must(t, err)
	testutil.Must(t, os.WriteFile(path, how(b), 0o644))
}

func flipBit(b []byte) []byte { b[len(b)/2] ^= 0x10; return b }

// flipBitInPlace also suits a file whose collector is running, which would notice that change truncates the file.
func flipBitInPlace(t *testing.T, path string, offset int64) {
	t.Helper()
	f := testutil.Value(os.OpenFile(path, os.O_RDWR, 0))
	defer f.Close()
	b := make([]byte, 1)
	testutil.Value(f.ReadAt(b, offset))
	b[0] ^= 0x10
	testutil.Value(f.WriteAt(b, offset))
}

// A restarted collector detects damaged files, reports them, and resumes where it stopped. Only the damaged data is missing,
// and the log is complete once the damage is undone.
func TestFilesDamagedUnderLoad(t *testing.T) {
	long.Costly(t)
	harness.EachDelivery(t, filesDamaged)
}

func filesDamaged(t *testing.T, delivery string) {
	r := harness.External(t, harness.CollectorSpec{Delivery: delivery})
	w := r.Worker("w1", harness.SteadyLoad)
	journal := []string{filepath.Join(r.Collector.Dir, ".logbraid", "journal")}
	logs := []string{r.Logs[0].Path, r.Logs[1].Path}
	for _, damage := range []struct {
		what     string
		files    []string
		how      func([]byte) []byte
		reported bool // as "journal damaged"; not required for what any crash may leave
	}{
		// In a text file, it may be a program's own line, and stays.
		{"half a line behind the JSON log", logs[:1], func(b []byte) []byte { return append(b, `{"time":"2026-11-21T`...) }, false},
		{"zeros behind the logs", logs, func(b []byte) []byte { return append(b, make([]byte, 5000)...) }, false},
		{"the journal cut by its last entry", journal, func(b []byte) []byte { return b[:max(len(b)-30, 0)] }, true},
		{"the journal cut to nothing", journal, func(b []byte) []byte { return nil }, true},
		{"the journal flipped", journal, flipBit, true},
		{"garbage behind the journal", journal, func(b []byte) []byte { return append(b, "garbage"...) }, false},
	} {
		w.Log(100)
		r.WaitWritten(w)
		r.Collector.Kill()
		for _, path := range damage.files {
			change(t, path, damage.how)
		}
		reported := func() int { return strings.Count(r.Collector.Stderr(), `msg="journal damaged"`) }
		before := reported()
		r.Collector.Restart()
		if damage.reported {
			harness.Until(t, "the collector to speak of "+damage.what, func() bool { return reported() > before })
		}
		w.Log(100)
	}
	w.Log(100)
	r.WaitWritten(w)
	r.Collector.Kill()
	inLastCommit := testutil.Value(os.Stat(logs[0])).Size() - 10
	flipBitInPlace(t, logs[0], inLastCommit)
	r.Collector.Restart()
	w.Log(100)
	r.Finish(w)
	r.Collector.CatchUp()
	harness.Until(t, "the collector to speak of the flipped bit", func() bool { return strings.Contains(r.Collector.Stderr(), "log file damaged") })
	flipBitInPlace(t, logs[0], inLastCommit)
	r.Check()
}

// A bit flips in the buffer file of a dead worker. The next worker with that name sends the readable records, and the log
// reports the rest as lost.
func TestBufferFileDamaged(t *testing.T) { harness.EachDelivery(t, bufferFileDamaged) }

func bufferFileDamaged(t *testing.T, delivery string) {
	r := harness.External(t, harness.CollectorSpec{Delivery: delivery})
	w := r.Worker("w1", harness.WorkerSpec{Payload: 60}, "LOGBRAID_BUFFER=1MiB", "LOGBRAID_BUFFER_DIR="+r.Buffers)
	w.Log(500)
	r.WaitWritten(w)
	r.Server.Pause()
	w.Log(500)
	w.Kill()
	files := r.BufferFiles()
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
	r.WaitDrained()
	r.CheckLossIsReported()
}

// Bits flip in the stream's store while the server is down. Records that become unreadable before the collector has read
// them are reported as lost.
func TestStreamStoreDamaged(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	store := t.TempDir()
	r := harness.ExternalWithServer(harness.StartServer(t, harness.ServerSpec{Store: store}), harness.CollectorSpec{Delivery: "stream"})
	w := r.Worker("w1", harness.SteadyLoad)
	for range 3 {
		w.Log(500)
		r.WaitWritten(w)
		r.Collector.Kill()
		w.Log(500)
		w.Flush() // stored only in the stream
		r.Server.Kill()
		err := filepath.WalkDir(store, func(path string, d fs.DirEntry, err error) error {
			if info, e := os.Stat(path); e == nil && info.Size() > 0 && strings.HasSuffix(path, ".blk") {
				change(t, path, flipBit)
			}
			return err
		})
		testutil.Must(t, err)
		r.Server.Restart()
		r.Collector.Restart()
	}
	r.Finish(w)
	r.CheckLossIsReported()
}
