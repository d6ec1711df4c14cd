//go:build integration && unix

package servers

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/store/verify"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/tests/lib/checker"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestFailoverNeedsItsSettings(t *testing.T) {
	err := collector.Config{Dir: t.TempDir(), Failover: true}.Validate()
	for _, setting := range []string{"LOGBRAID_DELIVERY", "LOGBRAID_PARTITIONS", "LOGS@a"} {
		if err == nil || !strings.Contains(err.Error(), setting) {
			t.Errorf("want a refusal that names %s: %v", setting, err)
		}
	}
}

// A collector without a partner is lost with its directory. Its replacement is given the stream.
func TestReplacementCollectorTakesOverStream(t *testing.T) {
	t.Parallel()
	url := serve(t, mapping).URL
	lost, heir := newTestCollector(t, url, "stream").withPartitions("0-11/12").start(), newTestCollector(t, url, "stream").withPartitions("0-11/12")
	name := lost.running.Stats().Stream.Name
	lost.stop()
	lost.log(100)
	heir.start().expectBlocked("LOGBRAID_STREAM=" + name)
	heir.stop()
	heir.Stream.Name, heir.Failover = name, true
	heir.start().log(50)
	heir.expectRows(150)
}

// Both collectors of a pair are killed, frozen and thawed at random, on three servers, while twelve workers log.
func TestFailoverOnACluster(t *testing.T) {
	long.Full(t)
	seed := rand.Uint64()
	t.Log("seed", seed)
	f, ledgers, random := newFleet(t, "stream"), t.TempDir(), rand.New(rand.NewPCG(seed, 0))
	workers := f.workers(ledgers)
	for i, dir := range f.dirs[:2] {
		f.collectors[i] = f.command("collector", "run", "--nats-url", f.urls, "--dir", dir, "--handler", "json://"+dir+"/app.jsonl",
			"--failover", "--stream", "LOGS@a", "--partitions", "0-11/12", "--stream-replicas", "3", "--stream-max-bytes", "64MiB")
	}
	var longest, overlap time.Duration
	for range long.Or(6, 40) {
		active := f.awaitOneActive()
		fail := func(i int) (restore func()) {
			c := f.collectors[i]
			if random.IntN(2) == 0 {
				t.Log("kill", i, "; active:", active)
				c.Kill()
				return c.Relaunch
			}
			t.Log("freeze", i, "; active:", active)
			c.Pause()
			return c.Continue
		}
		next := 1 - active
		restores := []func(){fail(active)}
		if random.IntN(3) == 0 { // both are down, and either returns first
			restores = append(restores, fail(next))
			if random.IntN(2) == 0 {
				slices.Reverse(restores)
				next = active
			}
			restores[1]()
		}
		began := time.Now()
		f.awaitWrites(next)
		longest = max(longest, time.Since(began))
		restores[0]()
		began = time.Now()
		harness.Until(t, "a standby", func() bool {
			return f.stats(0).Role == collector.RoleStandby || f.stats(1).Role == collector.RoleStandby
		})
		overlap = max(overlap, time.Since(began))
	}
	t.Logf("writing resumed within %.1f s; after a return, one stood by within %.1f s", longest.Seconds(), overlap.Seconds())
	active, rows := f.awaitOneActive(), 0
	for _, w := range workers {
		r := w.Finish()
		if rows += r.Calls; r.Close != "" || r.Dropped > 0 {
			t.Errorf("%s: %+v", w.Name, r)
		}
	}
	harness.Until(t, "the ends of the runs", func() bool {
		return len(slices.DeleteFunc(f.stats(active).Runs, func(r collector.RunStats) bool { return !r.Ended })) == len(workers)
	})
	harness.Until(t, "stats over NATS to find both, complete together", func() bool {
		stats := f.command("operator", "stats", "--nats-url", f.urls, "--json")
		stats.Wait()
		var both collector.Stats
		return json.Unmarshal([]byte(stats.Stdout()), &both) == nil && both.PID == 0 && both.Verdict.Complete()
	})
	for _, i := range []int{1 - active, active} {
		f.collectors[i].Signal(syscall.SIGTERM)
		f.collectors[i].WaitOK()
	}
	f.checkPair(ledgers, rows)
}

// awaitWrites waits until a collector is active and commits.
func (f *fleet) awaitWrites(i int) {
	var before collector.Stats
	harness.Until(f.t, fmt.Sprint("collector ", i, " to be active"), func() bool { before = f.stats(i); return before.Role == collector.RoleActive })
	harness.Until(f.t, fmt.Sprint("records at collector ", i), func() bool { return f.stats(i).Batches > before.Batches+20 })
}

// awaitOneActive waits until one collector of the pair has written 500 batches while the healthy other wrote none, and returns the first.
func (f *fleet) awaitOneActive() (active int) {
	var from [2]collector.Stats
	harness.Until(f.t, "one collector to write alone", func() bool {
		now := [2]collector.Stats{f.stats(0), f.stats(1)}
		if active = 0; now[1].Role == collector.RoleActive {
			active = 1
		}
		standby := now[1-active]
		if standby.Role != collector.RoleStandby || standby.Blocked != "" || standby.Batches != from[1-active].Batches || from[active].Role != collector.RoleActive {
			from = now
		}
		return now[active].Batches > from[active].Batches+500
	})
	return active
}

// checkPair holds what "logs" shows of both directories against the workers' ledgers.
func (f *fleet) checkPair(ledgers string, rows int) {
	t, dirs := f.t, f.dirs[:2]
	for _, dir := range dirs {
		for _, alarm := range []string{"records lost", "not as the log left it", "vanished"} {
			if strings.Contains(text(filepath.Join(dir, "app.jsonl")), alarm) {
				t.Errorf("%s says %q", dir, alarm)
			}
		}
	}
	report, err := verify.Check(t.Context(), dirs, verify.Options{})
	if testutil.Must(t, err); !report.Verdict.Complete() {
		t.Errorf("verify: %s", report.Verdict)
	}
	merged := filepath.Join(t.TempDir(), "merged.jsonl")
	out, err := os.Create(merged)
	testutil.Must(t, err)
	defer out.Close()
	logs := exec.Command(harness.Program(t, "collector"), "logs", "--json", "--dir", dirs[0], "--dir", dirs[1])
	logs.Stdout = out
	testutil.Must(t, logs.Run())
	harness.CheckExcept(t, ledgers, checker.Destination{Path: merged, Files: []string{merged}})
	t.Log(rows, "records,", report.Copies, "of them in both directories")
}
