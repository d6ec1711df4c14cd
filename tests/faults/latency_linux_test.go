package faults

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// This measures log call latency with no fault, a stopped server, a stopped collector and a full disk, both with space in
// the buffer and without. No call may wait longer than documented: not at all with space or with OVERFLOW=shed, and one
// BLOCK_TIMEOUT with OVERFLOW=block. To print the table:
//
//	TEST_LONG=1 go test ./tests/faults -run TestLatencyOfLogCalls -v
//
// A log call is the same in both delivery modes.
func TestLatencyOfLogCalls(t *testing.T) {
	long.Costly(t)
	if !long.Wanted() { // only the long run's table is a measurement
		t.Parallel()
	}
	wait := long.Or(300*time.Millisecond, 2*time.Second)
	// Longer than any scheduling delay, and shorter than a call would take if it waited for a missing acknowledgement.
	const late = 20 * time.Second
	buffers := []struct {
		name string
		env  []string
		most time.Duration
	}{
		{"has room", []string{"LOGBRAID_BUFFER=512MiB"}, 0},
		{"full, shed", []string{"LOGBRAID_BUFFER=256KiB", "LOGBRAID_OVERFLOW=shed"}, 0},
		{"full, block", []string{"LOGBRAID_BUFFER=256KiB", "LOGBRAID_BLOCK_TIMEOUT=" + wait.String()}, wait},
	}
	var table strings.Builder
	for _, fault := range []struct {
		name    string
		happens func(t *testing.T) *harness.Rig
	}{
		{"none", func(t *testing.T) *harness.Rig { return harness.External(t, harness.CollectorSpec{}) }},
		{"server stopped", func(t *testing.T) *harness.Rig { return harness.External(t, harness.CollectorSpec{}) }},
		{"collector stopped", func(t *testing.T) *harness.Rig { return harness.External(t, harness.CollectorSpec{}) }},
		{"disk full", func(t *testing.T) *harness.Rig {
			r := harness.External(t, harness.CollectorSpec{Dir: filepath.Join(tmpfs(t, 1<<20).Dir, "logs")})
			filler := r.Worker("filler", harness.WorkerSpec{Payload: 300})
			filler.BeginLog(10_000)
			harness.Until(t, "the disk to be full", func() bool { return r.Collector.Stats().Stalled != "" })
			return r
		}},
	} {
		t.Run(fault.name, func(t *testing.T) {
			r := fault.happens(t)
			workers := map[string]*harness.Worker{}
			for _, b := range buffers {
				w := r.Worker("w1", harness.WorkerSpec{Payload: 100}, append(b.env, "LOGBRAID_CLOSE_TIMEOUT=1s")...)
				w.Log(50)
				workers[b.name] = w
			}
			switch fault.name {
			case "server stopped":
				r.Server.Pause()
			case "collector stopped":
				r.Collector.Pause()
			}
			for _, b := range buffers {
				w := workers[b.name]
				if fault.name == "none" && b.name != "has room" {
					continue // without a fault the buffer does not stay full
				}
				w.Latency()
				w.Log(long.Or(2000, 200_000))
				l, s := w.Latency(), w.Stats()
				fmt.Fprintf(&table, "| %s | %s | %d | %v | %v | %v | %v |\n", fault.name, b.name, l.Calls, l.P50, l.P99, l.P999, l.Max)
				if (s.Dropped > 0) != (b.name != "has room") {
					t.Errorf("buffer %s: %d records were dropped", b.name, s.Dropped)
				}
				if l.Max > b.most+late || l.Max < b.most {
					t.Errorf("buffer %s: %v; %v is what one call may wait", b.name, l, b.most)
				}
			}
		})
	}
	t.Logf("\n| fault | buffer | calls | p50 | p99 | p99.9 | longest |\n|---|---|---|---|---|---|---|\n%s", &table)
}
