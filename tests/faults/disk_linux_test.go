package faults

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func tmpfs(t *testing.T, size int) *harness.Tmpfs {
	t.Helper()
	if err := harness.CanMount(); err != nil {
		t.Skip(err)
	}
	return harness.MountTmpfs(t, size)
}

// fill writes a file until the disk is full.
func fill(t *testing.T, dir string) {
	t.Helper()
	filler, err := os.Create(filepath.Join(dir, "filler"))
	testutil.Must(t, err)
	defer filler.Close()
	for block := make([]byte, 4096); err == nil; {
		_, err = filler.Write(block)
	}
}

// The log directory's disk is full. No line is torn and nothing unwritten is acknowledged. Once there is space, the
// collector resumes without a restart. In stream delivery, the stream stores the records in the meantime.
func TestLogDirectoryFull(t *testing.T) { harness.EachDelivery(t, logDirectoryFull) }

func logDirectoryFull(t *testing.T, delivery string) {
	waits := delivery == "direct" // the worker blocks once its buffer is full
	disk := tmpfs(t, 2<<20)
	r := harness.External(t, harness.CollectorSpec{Delivery: delivery, Dir: filepath.Join(disk.Dir, "logs")})
	w := r.Worker("w1", harness.WorkerSpec{Payload: 300}, "LOGBRAID_BUFFER=4MiB")
	w.BeginLog(20_000) // about 12 MB of JSON alone
	harness.Until(t, "the collector to say that it stalls", func() bool { return r.Collector.Stats().Stalled != "" })
	t.Logf("stalled: %s", r.Collector.Stats().Stalled)
	// The collector keeps retrying, and a failed attempt may write a partial line, which it must remove. Between attempts,
	// which back off, both logs end in whole lines.
	whole := 0
	harness.Until(t, "logs that end in whole lines between the attempts to go on", func() bool {
		if whole++; !endsWithNewline(t, r.Logs[0].Path) || !endsWithNewline(t, r.Logs[1].Path) {
			whole = 0
		}
		return whole >= 20
	})
	if !waits {
		w.WaitLogged()
		w.Flush()
		// Part of the failed data may still fit, so the stall can end briefly.
		harness.Until(t, "the collector to stall with all that the stream holds", func() bool { return r.Collector.Stats().Stalled != "" })
	}
	disk.Resize(128 << 20)
	if waits {
		w.WaitLogged()
	}
	harness.Until(t, "the end of the stall", func() bool { return r.Collector.Stats().Stalled == "" })
	r.Finish(w)
	r.Check()
}

// The disk is full, and a client with a worker's credentials sends garbage that uses up the memory for queued messages. Once
// there is space again, the other workers' records are written while the flood continues.
func TestFloodWhileDiskFull(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	disk := tmpfs(t, 2<<20)
	r := harness.External(t, harness.CollectorSpec{Dir: filepath.Join(disk.Dir, "logs")})
	workers := []*harness.Worker{r.Worker("w2", harness.WorkerSpec{Payload: 60}), r.Worker("w3", harness.WorkerSpec{Payload: 60})}
	fill(t, disk.Dir)
	workers[0].Log(5000)
	harness.Until(t, "the collector to say that it stalls", func() bool { return r.Collector.Stats().Stalled != "" })
	nc, stop := r.Server.Connect(), make(chan struct{})
	go func() {
		for i := 0; ; i++ {
			select {
			case <-stop:
				return
			default:
				_ = nc.PublishMsg(&nats.Msg{Subject: "logs.etl.w1", Reply: "nobody", Header: nats.Header{"Logbraid": {fmt.Sprint(i)}}, Data: make([]byte, 64<<10)})
			}
		}
	}()
	harness.Until(t, "messages that find no room", func() bool { return r.Collector.Stats().Discarded > 0 })
	workers[1].Log(5000)
	disk.Resize(512 << 20)
	for _, w := range workers {
		w.Flush()
	}
	close(stop)
	r.Finish(workers...)
	r.Check()
}

func endsWithNewline(t *testing.T, path string) bool {
	t.Helper()
	b, err := os.ReadFile(path)
	testutil.Must(t, err)
	return len(b) == 0 || b[len(b)-1] == '\n'
}

// The collector is killed while the disk is full and starts again while it still is.
func TestCollectorKilledWhileDiskFull(t *testing.T) {
	long.Costly(t)
	harness.EachDelivery(t, killedWhileFull)
}

func killedWhileFull(t *testing.T, delivery string) {
	disk := tmpfs(t, 2<<20)
	r := harness.External(t, harness.CollectorSpec{Delivery: delivery, Dir: filepath.Join(disk.Dir, "logs")})
	w := r.Worker("w1", harness.WorkerSpec{Payload: 300}, "LOGBRAID_BUFFER=4MiB")
	w.BeginLog(15_000)
	harness.Until(t, "the collector to stall", func() bool { return r.Collector.Stats().Stalled != "" })
	r.Collector.Kill()
	r.Collector.Process.Relaunch()
	disk.Resize(128 << 20)
	if r.Collector.ReadyOrExited() {
		t.Log("the collector starts on a full disk")
	} else {
		t.Logf("the collector does not start on a full disk: %s", r.Collector.Stderr())
		r.Collector.Restart()
	}
	w.WaitLogged()
	r.Finish(w)
	r.Check()
}

// There is no space for the buffer file. The worker must either fail with a clear error, or warn and buffer in memory. A
// disk that fills up later is harmless, because the file's space is already reserved.
//
// The failure happens before the publisher connects, so one delivery mode is enough.
func TestNoSpaceForBufferFile(t *testing.T) {
	disk := tmpfs(t, 1<<20)
	fill(t, disk.Dir)
	r := harness.External(t, harness.CollectorSpec{Delivery: "direct"})
	w := harness.LaunchWorker(t, "w1", harness.WorkerSpec{Ledger: r.Ledgers, Records: 100, Payload: 60},
		harness.PlainEnv(r.Server.URL, "w1", "LOGBRAID_BUFFER=8MiB", "LOGBRAID_BUFFER_DIR="+disk.Dir))
	if w.Wait() == 0 {
		if !strings.Contains(w.Stderr(), "memory") {
			t.Errorf("the worker falls back to memory and does not say so:\n%s", w.Output())
		}
	} else if !strings.Contains(w.Stderr(), disk.Dir) || !strings.Contains(w.Stderr(), "room") && !strings.Contains(w.Stderr(), "space") {
		t.Errorf("the error does not say what is wrong:\n%s", w.Output())
	}
	if left, err := filepath.Glob(filepath.Join(disk.Dir, "*.ring")); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
}

func TestDiskFullUnderBufferFile(t *testing.T) { harness.EachDelivery(t, diskFillsUpLater) }

func diskFillsUpLater(t *testing.T, delivery string) {
	disk := tmpfs(t, 6<<20)
	r := harness.External(t, harness.CollectorSpec{Delivery: delivery})
	w := r.Worker("w1", harness.WorkerSpec{Payload: 300}, "LOGBRAID_BUFFER=4MiB", "LOGBRAID_BUFFER_DIR="+disk.Dir)
	fill(t, disk.Dir)
	r.Server.Pause()
	w.BeginLog(20_000) // more than once around the ring
	harness.Until(t, "the buffer to fill", func() bool { return r.LedgerBytes() > 100_000 })
	r.Server.Continue()
	w.WaitLogged()
	r.Finish(w)
	r.Check()
}

// The file system under the log directory becomes read-only and writable again.
func TestLogDirectoryReadOnly(t *testing.T) { harness.EachDelivery(t, readOnly) }

func readOnly(t *testing.T, delivery string) {
	disk := tmpfs(t, 64<<20)
	r := harness.External(t, harness.CollectorSpec{Delivery: delivery, Dir: filepath.Join(disk.Dir, "logs")})
	w := r.Worker("w1", harness.SteadyLoad)
	w.Log(500)
	r.WaitWritten(w)
	// A file system cannot be remounted read-only while a file is open for writing, so kill the collector first.
	r.Collector.Kill()
	disk.ReadOnly(true)
	r.Collector.Process.Relaunch()
	if r.Collector.ReadyOrExited() {
		t.Error("the collector starts on a read-only file system")
	} else if !strings.Contains(r.Collector.Stderr(), "read-only") {
		t.Errorf("the error does not say what is wrong:\n%s", r.Collector.Stderr())
	}
	w.Log(500)
	disk.ReadOnly(false)
	r.Collector.Restart()
	r.Finish(w)
	r.Check()
}

func jobWith(t *testing.T, dir, handler string, command ...string) (output string) {
	t.Helper()
	args := append([]string{"--dir", dir, "--close-timeout", "2m", "--handler", "json://" + dir + "/" + handler, "--"}, command...)
	out, err := exec.Command(harness.Program(t, "embedded"), args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", handler, err, out)
	}
	return string(out)
}

// The troubleshooting advice for a full disk, a restart with retention, must work.
func TestRetentionOnFullDisk(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	for _, name := range []string{"app.jsonl", "{worker}.jsonl"} {
		disk := tmpfs(t, 24<<20)
		dir := filepath.Join(disk.Dir, "logs")
		jobWith(t, dir, name+"?rotate=200KiB", "seq", "20000")
		fill(t, disk.Dir)
		jobWith(t, dir, name+"?rotate=200KiB&keep=2", "echo", "after")
		files, _ := filepath.Glob(dir + "/*.jsonl.*")
		out, err := exec.Command(harness.Program(t, "collector"), "verify", dir).CombinedOutput()
		if len(files) != 2 || err != nil {
			t.Errorf("%s: left are %q; verify: %v\n%s", name, files, err, out)
		}
	}
}

// Nothing can be compressed there, so the plain files must count.
func TestKeepOnFullDisk(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	disk := tmpfs(t, 24<<20)
	dir := filepath.Join(disk.Dir, "logs")
	jobWith(t, dir, "app.jsonl?rotate=200KiB", "seq", "20000")
	fill(t, disk.Dir)
	runJob(t, dir, "--keep", "1MiB", "--", "echo", "after")
	if msgs := retainedMessages(t, dir); len(msgs) < 1000 || msgs[len(msgs)-1] != "after" {
		t.Errorf("got %d records, want the newest of the first job and that of the second", len(msgs))
	}
}

func TestRetentionWithoutRotationWarns(t *testing.T) {
	t.Parallel()
	for handler, want := range map[string]bool{
		"app.jsonl?max_total=100KiB": true, "app.jsonl?max_age=30d&compress=gzip": true, "{worker}.jsonl?max_age=30d": false, "app.jsonl?keep=3&every=24h": false,
	} {
		if out := jobWith(t, t.TempDir(), handler, "true"); strings.Contains(out, "add rotate=") != want {
			t.Errorf("%s:\n%s", handler, out)
		}
	}
}
