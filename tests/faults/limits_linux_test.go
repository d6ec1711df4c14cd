package faults

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/logbraid/logbraid/tests/lib/checker"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func withRlimit(t *testing.T, limit string) harness.Option {
	t.Helper()
	needs.Program(t, "prlimit")
	return harness.WithWrapper("prlimit", limit, "--")
}

// raiseRlimit raises a resource limit of a running process.
func raiseRlimit(t *testing.T, pid, resource int, to uint64) {
	t.Helper()
	testutil.Must(t, unix.Prlimit(pid, resource, &unix.Rlimit{Cur: to, Max: to}, nil))
}

// The descriptor limit is too low for the files that the collector must write. The error is counted and reported, and
// nothing unwritten is acknowledged. Once the limit is raised, the collector resumes without a restart.
func TestTooFewDescriptors(t *testing.T) { harness.EachDelivery(t, descriptors) }

func descriptors(t *testing.T, delivery string) {
	dir := t.TempDir()
	path := filepath.Join(dir, "app.jsonl")
	r := harness.External(t, harness.CollectorSpec{Delivery: delivery, Dir: dir, Handlers: []string{"json://" + path, "json://" + dir + "/{logger}.jsonl"}})
	r.Logs = []checker.Destination{{Path: path}}
	have, err := harness.Descriptors(r.Collector.Pid())
	if err != nil {
		t.Skip(err)
	}
	var before unix.Rlimit
	testutil.Must(t, unix.Prlimit(r.Collector.Pid(), unix.RLIMIT_NOFILE, nil, &before))
	few := unix.Rlimit{Cur: uint64(have + 5), Max: before.Max}
	testutil.Must(t, unix.Prlimit(r.Collector.Pid(), unix.RLIMIT_NOFILE, &few, nil))
	spec := harness.SteadyLoad
	for i := range 30 {
		spec.Loggers = append(spec.Loggers, fmt.Sprintf("logger%d", i))
	}
	w := r.Worker("w1", spec)
	w.BeginLog(2000)
	harness.Until(t, "the collector to fail", func() bool { s := r.Collector.Stats(); return s.Failures > 0 || s.Stalled != "" })
	t.Logf("stalled by %q", r.Collector.Stats().Stalled)
	raiseRlimit(t, r.Collector.Pid(), unix.RLIMIT_NOFILE, before.Max)
	w.WaitLogged()
	r.Finish(w)
	r.Check()
}

// The log file reaches the file size limit. The collector must stall as on a full disk, not exit. Once the limit is lifted,
// nothing is missing or torn.
func TestFileSizeLimit(t *testing.T) { harness.EachDelivery(t, fileSize) }

func fileSize(t *testing.T, delivery string) {
	r := harness.External(t, harness.CollectorSpec{Delivery: delivery})
	few := unix.Rlimit{Cur: 300_000, Max: unix.RLIM_INFINITY}
	testutil.Must(t, unix.Prlimit(r.Collector.Pid(), unix.RLIMIT_FSIZE, &few, nil))
	w := r.Worker("w1", harness.WorkerSpec{Payload: 200})
	w.BeginLog(3000)
	harness.Until(t, "the collector to fail", func() bool {
		return r.Collector.Exited() || r.Collector.Stats().Stalled != ""
	})
	if r.Collector.Exited() {
		t.Errorf("the collector ended: %v", r.Collector.State())
		r.Collector.Restart()
	} else {
		t.Logf("stalled by %q", r.Collector.Stats().Stalled)
		raiseRlimit(t, r.Collector.Pid(), unix.RLIMIT_FSIZE, unix.RLIM_INFINITY)
	}
	w.WaitLogged()
	r.Finish(w)
	r.Check()
}

// A worker's buffer exceeds its memory limit. It must fail at startup with an error that names the setting, and must not
// crash. This happens before the publisher connects, so one delivery mode is enough.
func TestNoMemoryForBuffer(t *testing.T) {
	if harness.Race {
		t.Skip("the race detector needs more address space than any limit leaves")
	}
	r := harness.External(t, harness.CollectorSpec{Delivery: "direct"})
	// A Go program reserves 1.5 GB of address space for itself. Another 0.7 GB is enough for everything but this buffer.
	limit := withRlimit(t, "--as=2200000000")
	for _, kind := range []string{"memory", "file"} {
		t.Run(kind, func(t *testing.T) {
			settings := []string{"LOGBRAID_BUFFER=1GiB"}
			if kind == "file" {
				settings = append(settings, "LOGBRAID_BUFFER_DIR="+t.TempDir())
			}
			w := harness.LaunchWorker(t, "w1", harness.WorkerSpec{Records: 100}, limit, harness.PlainEnv(r.Server.URL, "w1", settings...))
			code, stderr := w.Wait(), w.Stderr()
			if code != 1 || !strings.Contains(stderr, "create buffer") || !strings.Contains(stderr, "cannot allocate memory") ||
				!strings.Contains(stderr, "LOGBRAID_BUFFER") {
				t.Errorf("ended with %v\n%s", w.State(), w.Output())
			}
		})
	}
}
