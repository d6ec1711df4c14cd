//go:build integration && unix

package servers

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/natsserver"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// Under the shipped roles, collectors 0 and 1 are a pair for half of the partitions, and collector 2 has the rest.
func TestFailoverPairStatus(t *testing.T) {
	t.Parallel()
	f := newSmallFleet(t, "stream")
	const pair = "--failover --stream LOGS@a --partitions 0-5/12 "
	f.startCollector(0, pair+"--stream-max-bytes 64MiB")
	f.startCollector(1, pair+"--stream-max-bytes 20MiB --stream-compression s2")
	f.startCollector(2, "--partitions 6-11/12 --stream-max-bytes 64MiB")
	for _, dir := range f.dirs[:3] {
		if jobs := f.operatorOutput("jobs", "--dir", dir); strings.Contains(jobs, "earlier") || !strings.Contains(jobs, "running") {
			t.Errorf("want one running job in a new directory:\n%s", jobs)
		}
	}
	harness.Until(t, "the standby's warning", func() bool {
		return strings.Contains(f.collectors[1].Stderr(), "LOGBRAID_STREAM_MAX_BYTES is 20MiB, the stream has 64MiB")
	})
	const hint = "stats --nats-url"
	if out := f.operatorOutput("stats", "--dir", f.dirs[0]); strings.Contains(out, hint) {
		t.Errorf("a hint before the takeover:\n%s", out)
	}

	f.duringTask(6, func() { f.awaitTaskListed(6, "--nats-url", f.urls) })
	f.duringTask(0, func() {
		f.awaitTaskListed(0, "--nats-url", f.urls)
		f.awaitTaskListed(0, "--dir", f.dirs[0], "--dir", f.dirs[1])
		if out := f.operatorOutput("tasks", "--dir", f.dirs[1]); !strings.Contains(out, "ask the active one") {
			t.Errorf("tasks of the standby alone: %s", out)
		}
		f.collectors[0].Kill()
		harness.Until(t, "the takeover", func() bool { return f.stats(1).Role == collector.RoleActive })
		f.awaitTaskListed(0, "--nats-url", f.urls)
	})

	f.startCollector(0, pair+"--stream-max-bytes 20MiB --stream-compression s2")
	harness.Until(t, "stats to point to the pair's verdict", func() bool { return strings.Contains(f.operatorOutput("stats", "--dir", f.dirs[0]), hint) })
	harness.Until(t, "the pair's verdict", func() bool {
		return strings.Contains(f.operatorOutput("stats", "--nats-url", f.urls), "verdict: complete")
	})
	f.collectors[0].Kill()
	if out := f.collectors[0].Stderr(); strings.Contains(out, "settings differ") {
		t.Errorf("a warning of equal settings:\n%s", out)
	}
	if out := f.operatorOutput("verify", f.dirs[0]); !strings.Contains(out, "directories together") {
		t.Errorf("verify of one directory:\n%s", out)
	}
}

func TestTasksAcrossDirectPartitions(t *testing.T) {
	t.Parallel()
	f := newSmallFleet(t, "direct")
	f.startCollector(0, "--partitions 0-5/12")
	f.startCollector(1, "--partitions 6-11/12")
	for _, partition := range []int{0, 6} {
		f.duringTask(partition, func() { f.awaitTaskListed(partition, "--nats-url", f.urls) })
	}
	f.collectors[1].Kill()
	if out := f.operatorOutput("tasks", "--nats-url", f.urls); !strings.Contains(out, "no answer from partitions 6-11") {
		t.Errorf("tasks without one collector: %s", out)
	}
}

// newSmallFleet has one server, with the shipped partitions.conf.
func newSmallFleet(t *testing.T, delivery string) *fleet {
	f := &fleet{t: t, delivery: delivery, dirs: [4]string{t.TempDir(), t.TempDir(), t.TempDir()}}
	f.urls = harness.StartServer(t, harness.ServerSpec{Args: []string{"-c", "../../deploy/nats/partitions.conf", "-m", fmt.Sprint(freeport.Get(t))}},
		harness.Env(serverEnv(t)...)).URL
	return f
}

// startCollector starts a collector, and waits until it is ready.
func (f *fleet) startCollector(i int, flags string) {
	args := []string{"run", "--nats-url", f.urls, "--dir", f.dirs[i], "--handler", "json://" + filepath.Join(f.dirs[i], "app.jsonl")}
	f.collectors[i] = f.command("collector", append(args, strings.Fields(flags)...)...)
	harness.Until(f.t, "the collector's start", func() bool { return strings.Contains(f.collectors[i].Stderr(), "collecting") })
}

// operatorOutput returns the output of an operator's command, whatever its exit code.
func (f *fleet) operatorOutput(args ...string) string {
	p := f.command("operator", args...)
	p.Wait()
	return p.Stdout() + p.Stderr()
}

// duringTask calls do while a worker of the partition has a task open. The task is named after the test, since a
// publisher reports every task of its process, also those of a parallel test.
func (f *fleet) duringTask(partition int, do func()) {
	name := "w"
	for i := 0; wire.PartitionOf("trials", name, 12) != partition; i++ {
		name = fmt.Sprint("w", i)
	}
	pub, err := publisher.New(publisher.Config{App: "trials", Worker: name,
		NATS: natsserver.Config{URL: f.urls, User: "worker", Password: password, Inbox: "_INBOX.worker"}})
	testutil.Must(f.t, err)
	defer func() { testutil.Must(f.t, pub.Close(timeoutContext(f.t))) }()
	pub.Logger("load").Info("row")
	testutil.Must(f.t, pub.Flush(timeoutContext(f.t)))
	testutil.Must(f.t, publisher.Do(f.t.Context(), func(context.Context) error { do(); return nil }, f.t.Name(), partition))
}

// awaitTaskListed waits until "tasks" lists the task of duringTask once, and misses no answer.
func (f *fleet) awaitTaskListed(partition int, where ...string) {
	harness.Until(f.t, fmt.Sprint("tasks ", where), func() bool {
		out := f.operatorOutput(append([]string{"tasks"}, where...)...)
		return strings.Count(out, fmt.Sprint(f.t.Name(), "=", partition)) == 1 && !strings.Contains(out, "no answer")
	})
}
