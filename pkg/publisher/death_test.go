package publisher_test

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/task"
	"github.com/logbraid/logbraid/internal/worker/sender"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// scenarioEnv selects what hangInTask does in its task.
const scenarioEnv = "PUBLISHER_TEST_SCENARIO"

// hangInTask opens two publishers and a task with a secret, prints a line, and waits to be killed.
func hangInTask(cfg publisher.Config) error {
	cfg.CloseTimeout, cfg.NoCrashOutput = time.Hour, true
	cfg.ReplaceAttr = func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == "password" { // the length shows whether it is applied twice
			return slog.Int(a.Key, len(a.Value.String()))
		}
		return a
	}
	first := testutil.Value(publisher.New(cfg))
	cfg.Worker = "second"
	second := testutil.Value(publisher.New(cfg))
	first.Logger("").Info("started")
	second.Logger("").Info("started")
	defer first.Close(context.Background())
	return publisher.Do(context.Background(), func(ctx context.Context) error {
		switch os.Getenv(scenarioEnv) {
		case "first closed":
			_ = first.Close(ctx)
		case "closing":
			go first.Close(ctx)
			go second.Close(ctx)
		case "panic":
			_ = second.Close(ctx)
			panic("bad row")
		}
		fmt.Println("ready")
		select {}
	}, "row", 3, "password", "hunter2")
}

// wantEndings expects these records at warn and above, each as "LEVEL WORKER: MESSAGE CONTEXTS".
func (c *fakeCollector) wantEndings(want ...string) {
	c.t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	var got []string
	for _, run := range c.runs {
		for _, line := range run.lines {
			r := parse(c.t, line)
			if r.Level.String() == "info" {
				continue
			}
			if trial, _ := r.Int("trial"); trial != 17 {
				c.t.Errorf("got %s, want the constant field trial=17", line)
			}
			tasks, _ := r.Get("contexts")
			got = append(got, strings.TrimSpace(fmt.Sprintf("%s %s: %s %s", r.Level, r.Worker, r.Msg, string(tasks))))
		}
	}
	if !slices.Equal(got, want) {
		c.t.Errorf("got the endings %q, want %q", got, want)
	}
}

const redactedTask = `[{"row":3,"password":7}]`

func filesIn(dir, pattern string) []string {
	return testutil.Value(filepath.Glob(filepath.Join(dir, pattern)))
}

func TestDeathWithTwoPublishersIsOneRecord(t *testing.T) {
	for scenario, worker := range map[string]string{"both open": "child", "first closed": "second"} {
		t.Run(scenario, func(t *testing.T) {
			b, dir := startServer(t), t.TempDir()
			c := startCollector(t, b, nil)
			w := start(t, "hang", dir, b.url(), scenarioEnv+"="+scenario)
			w.Line()
			drain(t, dir, b) // leaves the files of a living worker alone
			w.Kill()
			w.Wait()
			for _, path := range filesIn(dir, "*") {
				if strings.Contains(string(testutil.Value(os.ReadFile(path))), "hunter2") {
					t.Errorf("%s has the password, want it redacted", path)
				}
			}
			drain(t, dir, b)
			c.wantEndings("error " + worker + ": worker died " + redactedTask)
			checkNoFiles(t, dir)
		})
	}
}

func TestDeferredCloseNamesPanickedTask(t *testing.T) {
	b, dir := startServer(t), t.TempDir()
	c := startCollector(t, b, nil)
	start(t, "hang", dir, b.url(), scenarioEnv+"=panic").Wait()
	c.wantEndings("fatal child: panic: bad row " + redactedTask)
	checkNoFiles(t, dir)
}

// As when "docker stop" runs out of patience during an outage.
func TestKillDuringCloseIsNoDeath(t *testing.T) {
	b, dir := startServer(t), t.TempDir()
	w := start(t, "hang", dir, b.url(), scenarioEnv+"=closing")
	w.Line()
	testutil.Until(t, "both publishers to begin closing", func() bool { return len(filesIn(dir, "*.tasks")) == 0 })
	w.Kill()
	w.Wait()
	c := startCollector(t, b, nil)
	if report := drain(t, dir, b); len(report.Runs) != 2 {
		t.Errorf("drained %+v, want two runs", report)
	}
	c.wantEndings()
}

func TestDrainLeavesDeathToSupervisor(t *testing.T) {
	b, dir := startServer(t), t.TempDir()
	c := startCollector(t, b, nil)
	w := start(t, "hang", dir, b.url(), task.PathPrefixVariable+"="+filepath.Join(t.TempDir(), "w-"))
	w.Line()
	w.Kill()
	w.Wait()
	drain(t, dir, b)
	c.wantEndings()
	checkNoFiles(t, dir)
}

func TestDeathIsLoggedOnceIfDrainerIsKilled(t *testing.T) {
	b, dir := startServer(t), t.TempDir()
	w := start(t, "log and exit", dir, b.url())
	deathRun := sender.DeathRunID(w.Line())
	w.Wait()
	var killed atomic.Bool
	c := startCollector(t, b, func(_ int, batch wire.Batch, _ []byte) action {
		if batch.Run == deathRun && !killed.Load() {
			return loseAck
		}
		return commit
	})
	d := start(t, "drain", dir, b.url())
	c.await("the record of the death", func() bool { return c.runs[deathRun] != nil })
	d.Kill()
	d.Wait()
	killed.Store(true)
	drain(t, dir, b)
	c.wantEndings("warn child: " + wire.MsgWorkerUnclosed)
	checkNoFiles(t, dir)
}

// A drainer may be killed after it has removed the crash output, and before it removes the buffer file.
func TestCrashIsNotLoggedAgainAsDeath(t *testing.T) {
	b, dir := startServer(t), t.TempDir()
	c := startCollector(t, b, nil)
	w := start(t, "panic", dir, b.url())
	w.Line()
	w.Wait()
	buffer := filesIn(dir, "*.ring")[0]
	testutil.Must(t, os.Link(buffer, buffer+".kept"))
	drain(t, dir, b)
	testutil.Must(t, os.Rename(buffer+".kept", buffer))
	drain(t, dir, b)
	c.wantEndings("fatal child: panic: the worker's last words")
}

func TestDrainRemovesTaskFilesThatOlderDrainersLeave(t *testing.T) {
	dir := t.TempDir()
	other := filepath.Join(dir, "my.tasks")
	testutil.Must(t, os.WriteFile(other, nil, 0o600))
	testutil.Must(t, os.WriteFile(sender.TasksPath(filepath.Join(dir, "w-RUN.ring")), nil, 0o600))
	drain(t, dir, startServer(t))
	if left := filesIn(dir, "*"); !slices.Equal(left, []string{other}) {
		t.Errorf("got the files %q, want only %s", left, other)
	}
}

// BenchmarkDoWithoutParent keeps the tasks next to a buffer file. Run it on its own, like BenchmarkDo.
func BenchmarkDoWithoutParent(b *testing.B) {
	server := startServer(b)
	startCollector(b, server, nil)
	cfg := publisher.Config{BufferDir: b.TempDir()}
	cfg.NATS.URL = server.url()
	defer testutil.Value(publisher.New(cfg)).Close(context.Background())
	for n := 0; b.Loop(); n++ {
		_ = publisher.Do(b.Context(), func(context.Context) error { return nil }, "study", "momentum", "trial", n)
	}
}
