//go:build unix

package faults

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/checker"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// script is a collector run that exercises all of its disk operations: startup, commits with and without rotation,
// compression, journal compaction and close.
type script struct {
	t       *testing.T
	server  *harness.Server
	spec    harness.CollectorSpec
	ledgers string
	logs    []checker.Destination
	current *harness.Collector
}

// newScript returns a script with its own subjects and, in stream delivery, its own stream, since many scripts share a
// server.
func newScript(t *testing.T, server *harness.Server, delivery, prefix string) *script {
	t.Helper()
	dir := t.TempDir()
	handlers, logs := harness.Logs(dir)
	return &script{
		t: t, server: server, ledgers: t.TempDir(),
		spec: harness.CollectorSpec{URL: server.URL, Dir: dir, FSync: "always", Prefix: prefix, Delivery: delivery, Stream: prefix, MaxBytes: 4 << 20, Handlers: []string{
			handlers[0] + "?rotate=8KiB&keep=1000&compress=gzip", handlers[1] + "?rotate=6KiB&keep=1000"}},
		logs: logs,
	}
}

// run executes the script with the first collector traced. If that one dies, an untraced one replaces it and the script
// continues.
func (s *script) run(trace harness.TraceSpec) {
	s.t.Helper()
	trace.Dirs = []string{s.spec.Dir}
	s.current = harness.LaunchCollector(s.t, s.spec, harness.Traced(trace))
	pub, err := publisher.New(publisher.Config{App: "etl", Worker: "w1", Prefix: s.spec.Prefix, NATS: natsconn.Config{URL: s.server.URL},
		Stream: s.spec.Stream, BlockTimeout: harness.HangTimeout})
	testutil.Must(s.t, err)
	log, err := harness.NewLedgerPublisher(pub, s.ledgers)
	testutil.Must(s.t, err)
	for range 6 {
		testutil.Must(s.t, log.LogRows(10, 150))
		s.await("flush", log.Flush)
		s.awaitCatchUp()
	}
	s.await("close", log.Close)
	s.stop()
	harness.Check(s.t, s.ledgers, s.logs...)
}

// await calls wait, and restarts the collector if it dies in the meantime.
func (s *script) await(what string, wait func(context.Context) error) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), harness.HangTimeout)
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- wait(ctx) }()
	for {
		select {
		case err := <-done:
			if err != nil {
				s.t.Fatalf("%s: %v", what, err)
			}
			return
		case <-s.current.Done():
			s.restartCollector()
		}
	}
}

// awaitCatchUp waits until everything that the stream has acknowledged is in the files, and restarts the collector if it dies in
// the meantime. In direct delivery there is nothing to wait for.
func (s *script) awaitCatchUp() {
	s.t.Helper()
	if s.spec.Delivery == "direct" {
		return
	}
	for answered := false; !answered; {
		answers := func() int { return strings.Count(s.current.Stdout(), "catchup null") }
		before := answers()
		s.current.TrySend("catchup")
		harness.Until(s.t, "the collector to catch up or to end", func() bool {
			answered = answers() > before
			return answered || s.current.Exited()
		})
		if !answered {
			s.restartCollector()
		}
	}
}

func (s *script) restartCollector() {
	s.t.Helper()
	s.current = harness.StartCollector(s.t, s.spec)
}

// stop stops the collector. If it is killed during shutdown, a successor must start and stop cleanly.
func (s *script) stop() {
	s.t.Helper()
	s.awaitCatchUp()
	if !s.current.Exited() {
		s.current.TrySend("stop")
	}
	if s.current.Wait() != 0 {
		s.restartCollector()
		s.awaitCatchUp()
		s.current.Stop()
	}
}

// listDiskCalls lists the system calls that modify the disk in a run without faults. The short suite keeps only the last call
// for each combination of call name and kind of file.
func listDiskCalls(t *testing.T, server *harness.Server, delivery string) []harness.TracedCall {
	t.Helper()
	s := newScript(t, server, delivery, "dry-"+delivery)
	report := filepath.Join(t.TempDir(), "calls")
	s.run(harness.TraceSpec{Report: report})
	all := harness.ReadTrace(t, report)
	names, kinds := map[string]int{}, map[string]harness.TracedCall{}
	for _, c := range all {
		names[c.Name]++
		kinds[c.Name+" "+regexp.MustCompile(`[0-9]+`).ReplaceAllString(filepath.Base(c.Path), "N")] = c
	}
	t.Logf("%d system calls of %d kinds: %v", len(all), len(kinds), names)
	// Check that the script still exercises all of these.
	for _, name := range []string{"write", "openat", "renameat", "unlinkat"} {
		if names[name] == 0 {
			t.Errorf("the script has no %s: %v", name, names)
		}
	}
	if names["fsync"]+names["fdatasync"] == 0 {
		t.Errorf("the script has no fsync: %v", names)
	}
	return long.Or(slices.SortedFunc(maps.Values(kinds), func(a, b harness.TracedCall) int { return a.N - b.N }), all)
}

// injectAtEachCall runs the script once for each call and each fault that faults returns for it.
func injectAtEachCall(t *testing.T, faults func(i int, c harness.TracedCall) []harness.TraceSpec) {
	if err := harness.CanTrace(); err != nil {
		t.Skip(err)
	}
	server := harness.StartServer(t, harness.ServerSpec{Store: t.TempDir()})
	harness.EachDeliverySerial(t, func(t *testing.T, delivery string) {
		for i, c := range listDiskCalls(t, server, delivery) {
			for _, trace := range faults(i, c) {
				trace.At = c.N
				name := fmt.Sprintf("%s-%d-%s-%d", trace.Fault, c.N, c.Name, trace.Errno)
				t.Run(name, func(t *testing.T) {
					t.Parallel() // they mostly wait
					newScript(t, server, delivery, strings.ReplaceAll(delivery+"-"+name, " ", "-")).run(trace)
				})
			}
		}
	})
}

// The collector is killed before and after each system call that modifies the disk, in a run with commits, rotation and
// compression.
func TestKilledAtEverySystemCall(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	injectAtEachCall(t, func(int, harness.TracedCall) []harness.TraceSpec {
		return long.Or([]harness.TraceSpec{{Fault: harness.KillBefore}}, []harness.TraceSpec{{Fault: harness.KillBefore}, {Fault: harness.KillAfter}})
	})
}

// The same calls fail with EIO, ENOSPC or a short write; the short suite picks one per call, round-robin. The collector may
// refuse to start, but once started it must recover by itself.
func TestCollectorRecoversFromEachSyscallError(t *testing.T) {
	long.Costly(t)
	injectAtEachCall(t, func(i int, c harness.TracedCall) []harness.TraceSpec {
		ways := []harness.TraceSpec{{Fault: harness.Fail, Errno: int(syscall.EIO)}, {Fault: harness.Fail, Errno: int(syscall.ENOSPC)}}
		if strings.Contains(c.Name, "write") {
			ways = append(ways, harness.TraceSpec{Fault: harness.ShortWrite})
		}
		return long.Or(ways[i%len(ways):][:1], ways)
	})
}
