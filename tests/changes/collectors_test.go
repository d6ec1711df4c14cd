//go:build unix

package changes

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/tests/lib/checker"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// In direct delivery, a second collector with a different log directory subscribes to a superset of the first one's
// subjects. It refuses to start and names the first, even after the first has restarted. Once the first has stopped for
// good, the second starts.
func TestOverlappingCollectorIsRefused(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	r := newRig(t, "direct", "app", "", "--prefix", "logs.first")
	w := r.worker("w1", "LOGBRAID_PREFIX=logs.first")
	r.log(w, 100)
	other := t.TempDir()
	second := func() *harness.Process {
		return harness.Start(t, harness.Command{
			Name: "second", Args: []string{r.program, "run", "--dir", other, "--handler", "json://" + other + "/app.jsonl"},
			Env: []string{"LOGBRAID_NATS_URL=" + r.server.URL},
		})
	}
	for range 2 {
		p := second()
		harness.Until(t, "the second collector's end", func() bool { return p.Exited() || strings.Contains(p.Stderr(), "collecting") })
		if !p.Exited() {
			t.Fatal("the second collector takes the same records")
		}
		if first := fmt.Sprintf("process %d on ", r.collector.Pid()); p.Wait() == 0 || !strings.Contains(p.Stderr(), first) || !strings.Contains(p.Stderr(), r.dir) {
			t.Errorf("does not name the first, %s%s:\n%s", first, r.dir, p.Stderr())
		}
		r.restart(func() {})
		r.log(w, 100)
	}
	r.finish(w)
	p := second()
	harness.Until(t, "the second collector to start when the first is gone", func() bool { return strings.Contains(p.Stderr(), "collecting") })
	p.Signal(syscall.SIGTERM)
	p.WaitOK()
}

// When several collectors start at once, one wins and the others refuse to start.
func TestOneOfRacingCollectorsWins(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	server := harness.StartServer(t, harness.ServerSpec{})
	server.Pause() // until all of them are trying to connect
	var all [8]*harness.Process
	for i := range all {
		dir := t.TempDir()
		all[i] = harness.Start(t, harness.Command{
			Name: "collector", Args: []string{harness.Program(t, "collector"), "run", "--dir", dir}, Env: []string{"LOGBRAID_NATS_URL=" + server.URL},
		})
		harness.Until(t, "the collector to open its log", func() bool { _, err := os.Stat(filepath.Join(dir, ".logbraid", "journal")); return err == nil })
	}
	server.Continue()
	there := slices.Collect(slices.Values(all[:]))
	harness.Until(t, "all but one to end", func() bool {
		there = slices.DeleteFunc(there, (*harness.Process).Exited)
		return len(there) <= 1
	})
	if len(there) == 0 {
		t.Fatal("nobody collects")
	}
	first := there[0]
	harness.Until(t, "the last one to collect", func() bool { return strings.Contains(first.Stderr(), "collecting") })
	for _, p := range all {
		if p != first && !strings.Contains(p.Stderr(), "another collector takes the records") {
			t.Errorf("%s:\n%s", p.State(), p.Stderr())
		}
	}
}

// While workers log, one collector is split into two that divide the apps between them. A third that claims one of their
// apps refuses to start. Workers of an unclaimed app keep their records until a collector claims it. Finally one collector
// takes all apps again. Neither log reports a loss, although each has only part of some runs.
func TestCollectorsSplitApps(t *testing.T) {
	long.Costly(t)
	harness.EachDelivery(t, func(t *testing.T, delivery string) {
		r := newRig(t, delivery, "app", "")
		all := slices.Clip(r.args)
		etl, search := r.worker("w1"), r.worker("w2", "LOGBRAID_APP=search")
		r.log(etl, 100)
		r.log(search, 100)
		r.restart(func() { r.args = append(r.args, "--apps", "etl") })
		r.log(etl, 100)
		second := r.standby("--apps", "search, trials", "--stream", "LOGS@search")
		search.Log(100)
		second.log(search, 100)

		third := harness.Start(t, harness.Command{
			Name: "third", Args: []string{r.program, "run", "--dir", t.TempDir(), "--delivery", delivery, "--apps", "new,trials", "--stream", "LOGS@third"},
			Env: []string{"LOGBRAID_NATS_URL=" + r.server.URL},
		})
		harness.Until(t, "the third collector's end", func() bool { return third.Exited() || strings.Contains(third.Stderr(), "collecting") })
		if !third.Exited() || third.Wait() == 0 || !strings.Contains(third.Stderr(), "LOGBRAID_APPS") {
			t.Errorf("%s:\n%s", third.State(), third.Stderr())
		}

		trials := r.worker("w4", "LOGBRAID_APP=trials")
		second.log(trials, 100)
		other := r.worker("w3", "LOGBRAID_APP=other")
		other.Log(100)
		harness.Until(t, "the worker to say that nobody takes its records", func() bool { return strings.Contains(other.Stderr(), "no collector is listening") })
		second.collector.Kill()
		search.Log(100)
		second.start()
		r.restart(func() { r.args = append(r.args, "--apps", "etl,other") })
		r.log(other, 100)
		second.log(search, 100)
		logs := []string{filepath.Join(r.dir, "app.jsonl"), filepath.Join(second.dir, "app.jsonl")}
		if contains(logs[1], `"app":"etl"`) || contains(logs[0], `"app":"trials"`) {
			t.Error("a log has records of another's app")
		}
		second.stop()
		if delivery == "stream" {
			second.switchTo("direct") // reads and closes its stream
			second.start()
			harness.Until(t, "the stream to be closed", func() bool { return strings.Contains(second.collector.Stderr(), "collecting") })
			second.stop()
		}
		r.restart(func() { r.args = all })
		for _, w := range []*harness.Worker{etl, search, trials, other} {
			r.log(w, 100)
			w.Finish()
		}
		// A collector that stops leaves the rest of the stream, here the ends of the runs, to its next start.
		harness.WaitRunsEnded(t, func() collector.Stats { return testutil.Value(status.Target{Dir: r.dir}.Stats(t.Context())).Stats })
		r.stop()
		harness.CheckExcept(t, r.ledgers, checker.Destination{Path: r.dir, Files: logs}, checker.OutOfOrder) // the two logs overlap in time
		harness.Start(t, harness.Command{Name: "verify", Args: []string{r.program, "verify", r.dir, second.dir}}).WaitOK()
		if contains(logs[0], "lost") || contains(logs[1], "lost") {
			t.Error("a log speaks of a loss")
		}
	})
}
