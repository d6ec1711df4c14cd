package faults

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/natsserver"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/checker"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// peakResident returns a process's peak resident memory, including mapped files, in MB.
func peakResident(t *testing.T, pid int) int {
	t.Helper()
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	_, rest, _ := strings.Cut(string(status), "VmHWM:")
	var kib int
	if _, err := fmt.Sscan(rest, &kib); err != nil {
		t.Fatal(err)
	}
	return kib << 10 / 1e6
}

// backlogRig returns a rig that writes only JSON, with its collector stopped.
func backlogRig(t *testing.T, server *harness.Server, delivery string) *harness.Rig {
	t.Helper()
	dir := t.TempDir()
	handlers, logs := harness.Logs(dir)
	r := harness.ExternalWithServer(server, harness.CollectorSpec{Dir: dir, Handlers: handlers[:1], Delivery: delivery})
	r.Logs = []checker.Destination{logs[0]}
	r.Collector.Stop()
	return r
}

func TestUnlimitedBufferSurvivesOutage(t *testing.T) {
	long.Costly(t)
	r := backlogRig(t, harness.StartServer(t, harness.ServerSpec{}), "direct")
	start := func(name string, bytes int) *harness.Worker {
		w := harness.StartWorker(t, name, harness.WorkerSpec{Ledger: r.Ledgers, Serve: true, Payload: 2000},
			harness.PlainEnv(r.Server.URL, name, "LOGBRAID_BUFFER=unlimited", "LOGBRAID_BUFFER_DIR="+r.Buffers))
		for w.Stats().BufferUsed < bytes {
			if w.Log(5000); w.Stats().Dropped > 0 {
				t.Fatalf("%+v", w.Stats())
			}
		}
		return w
	}
	start("killed", 30e6).Kill()
	w := start("living", long.Or(40, 3000)*1e6) // it drains the other's buffer, too
	r.Collector.Restart()
	for left := w.Stats().Buffered; left > 0; left = w.Stats().Buffered {
		harness.Until(t, "the backlog to shrink", func() bool { return w.Stats().Buffered < left })
	}
	peak := peakResident(t, w.Pid())
	t.Logf("%d records; the worker had at most %d MB", w.Stats().Logged, peak)
	if long.Wanted() && !harness.Race && peak >= 100 {
		t.Error("the backlog is in memory")
	}
	harness.Until(t, "the dead worker's buffer to be drained", func() bool {
		left, _ := filepath.Glob(filepath.Join(r.Buffers, "killed*"))
		return len(left) == 0
	})
	r.Finish(w)
	r.Check()
	if left, _ := os.ReadDir(r.Buffers); len(left) > 0 {
		t.Errorf("left: %v", left)
	}
}

// 300 workers with full buffers come back at once, to a server with the memory settings that Compose gives it.
func TestFleetReturnsWithFullBuffers(t *testing.T) {
	long.Only(t)
	harness.EachDeliverySerial(t, func(t *testing.T, delivery string) {
		server := harness.StartServer(t, harness.ServerSpec{Store: t.TempDir(), Config: "write_deadline: \"2s\"\nno_fast_producer_stall: true\n"},
			harness.Env("GOMEMLIMIT=400MiB"))
		r := backlogRig(t, server, delivery)
		server.Kill()
		var fleet []*publisher.Publisher
		var logged uint64
		for i := range 300 {
			p, err := publisher.New(publisher.Config{App: "etl", Worker: strconv.Itoa(i), NATS: natsserver.Config{URL: server.URL}, Buffer: 8 << 20})
			testutil.Must(t, err)
			for msg := strings.Repeat("m", 1000); p.Stats().BufferUsed < 8<<20*94/100; logged++ {
				p.Logger("").Info(msg)
			}
			fleet = append(fleet, p)
		}
		server.Restart()
		r.Collector.Restart()
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
		defer cancel()
		var closing sync.WaitGroup
		for _, p := range fleet {
			closing.Go(func() {
				if err := p.Close(ctx); err != nil {
					t.Error(err)
				}
			})
		}
		closing.Wait()
		r.Collector.CatchUp()
		var written uint64
		for _, run := range r.Collector.Stats().Runs {
			written += run.Written
		}
		peak := peakResident(t, server.Pid())
		t.Logf("%d of %d records; the server had at most %d MB, the collector %d MB", written, logged, peak, peakResident(t, r.Collector.Pid()))
		if written != logged || peak >= 512 && !harness.Race {
			t.Fail()
		}
	})
}
