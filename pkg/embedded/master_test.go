package embedded

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestRecordsOfManyWorkers(t *testing.T) {
	const workers, each = 4, 2000
	dir := t.TempDir()
	m := start(t, testConfig(dir))
	var wg sync.WaitGroup
	for w := range workers {
		pub := workerPublisher(t, m, fmt.Sprintf("w%d", w))
		wg.Go(func() {
			log := pub.Logger("orders")
			for i := range each {
				log.Info("order", slog.Int("i", i))
			}
			if err := pub.Close(testutil.Context(t)); err != nil {
				t.Errorf("close worker: %v", err)
			}
		})
	}
	own, err := m.Publisher("master")
	testutil.Must(t, err)
	if again, err := m.Publisher("master"); err != nil || again != own {
		t.Errorf("the same name gave publisher %p (error %v), want %p again", again, err, own)
	}
	own.Logger("main").Info("started")
	wg.Wait()
	testutil.Must(t, m.Close(testutil.Context(t)))
	count := map[string]int{}
	for _, e := range readLog(t, dir) {
		if e.Logger == "orders" {
			if *e.I != count[e.Worker] {
				t.Fatalf("%s: record %d, want %d", e.Worker, *e.I, count[e.Worker])
			}
			if e.App != "etl" {
				t.Fatalf("app is %q, want etl", e.App)
			}
		}
		count[e.Worker]++
	}
	for w := range workers {
		if n := count[fmt.Sprintf("w%d", w)]; n != each {
			t.Errorf("w%d: %d records, want %d", w, n, each)
		}
	}
	if count["master"] != 1 {
		t.Errorf("master: %d records, want 1", count["master"])
	}
	if left := m.listBuffers(""); len(left) > 0 {
		t.Errorf("got leftover buffers %v, want none", left)
	}
	if _, err := m.Publisher("late"); !errors.Is(err, ErrClosed) {
		t.Errorf("a publisher after Close: got %v, want ErrClosed", err)
	}
	if err := m.Close(context.Background()); err != nil {
		t.Errorf("second Close: %v", err)
	}
}

// A master that is closed and restarted has the same port, tokens, store and files. If Close returns nil, the records so far
// are in the log.
func TestRestartKeepsPortTokensAndFiles(t *testing.T) {
	for _, delivery := range []string{collector.DeliveryDirect, collector.DeliveryStream} {
		t.Run(delivery, func(t *testing.T) {
			cfg := testConfig(filepath.Join(t.TempDir(), "logs"))
			cfg.Delivery = delivery
			first := start(t, withFixedPort(t, cfg))
			url, env := first.URL(), first.WorkerEnv("w1")
			p := streamWorker(t, first, "w1")
			p.Logger("x").Info("before")
			testutil.Must(t, p.Flush(testutil.Context(t)))
			if _, err := Start(t.Context(), cfg); !errors.Is(err, ErrRunning) {
				t.Errorf("a second master: got %v, want ErrRunning", err)
			}
			testutil.Must(t, first.Close(testutil.Context(t)))
			if got := messagesOf(t, cfg.Dir, "w1"); !slices.Equal(got, []string{"before"}) {
				t.Errorf("when the master is closed the log has %v, want [before]", got)
			}
			p.Logger("x").Info("meanwhile")

			second := start(t, cfg)
			if got := second.WorkerEnv("w1"); second.URL() != url || !slices.Equal(got, env) {
				t.Errorf("want URL %s, got %s\nwant environment %v\ngot %v", url, second.URL(), env, got)
			}
			p.Logger("x").Info("after")
			testutil.Must(t, p.Close(testutil.Context(t)))
			if _, earlier := second.Stats().Earlier[p.Identity().Run]; !earlier {
				t.Error("the worker's run is not known to be older than the master")
			}
			testutil.Must(t, second.Close(testutil.Context(t)))
			if got := messagesOf(t, cfg.Dir, "w1"); !slices.Equal(got, []string{"before", "meanwhile", "after"}) {
				t.Errorf("got %v, want [before meanwhile after]", got)
			}
			if slices.ContainsFunc(readLog(t, cfg.Dir), func(e entry) bool { return strings.Contains(e.Msg, "not as the log left it") }) {
				t.Error("its own store is complained of")
			}
			for path, mode := range map[string]os.FileMode{cfg.Dir: 0o750, (stateDir{logDir: cfg.Dir}).streamStoreDir(): 0o700} {
				if st, err := os.Stat(path); err == nil && needs.Modes() && st.Mode().Perm() != mode || err != nil && delivery == collector.DeliveryStream {
					t.Errorf("%s: got %v, %v; want mode %v", path, st, err, mode)
				}
			}
		})
	}
}

// A worker that outlives its master neither hangs at exit nor loses records, even with the usual defer pub.Close(ctx).
func TestWorkerOutlivesItsMaster(t *testing.T) {
	dir := t.TempDir()
	first := start(t, testConfig(dir))
	pub := workerPublisher(t, first, "w1")
	testutil.Must(t, first.Close(testutil.Context(t)))
	pub.Logger("x").Info("said to nobody")
	err := pub.Close(context.Background())
	var unacked *publisher.UnackedError
	if !errors.As(err, &unacked) || unacked.Records != 1 || unacked.Kept == "" {
		t.Fatalf("got %v, want an UnackedError with the file that keeps it", err)
	}
	second := start(t, testConfig(dir))
	testutil.Must(t, second.Close(testutil.Context(t)))
	all := readLog(t, dir)
	if _, ok := find(all, func(e entry) bool { return e.Msg == "said to nobody" }); !ok {
		t.Error("the next master did not deliver it")
	}
	// The worker closed its publisher, so no death is logged.
	if e, ok := find(all, func(e entry) bool { return e.DeadRun != "" }); ok {
		t.Errorf("got %+v, want no death record", e)
	}
}

func TestCloseReportsUndeliveredRecords(t *testing.T) {
	dir := t.TempDir()
	m := start(t, testConfig(dir))
	// Simulate a stopped worker: its buffer is locked and holds records, and no process sends them.
	id := record.Identity{App: "etl", Worker: "w9", Run: wire.NewRunID()}
	r, err := ring.Create(filepath.Join(layout.StatePath(dir, layout.BufferDir), ring.FileName(id)), 64<<10, ring.Owner{Identity: id, SubjectPrefix: "logs"})
	testutil.Must(t, err)
	for range 7 {
		line := encode.GetLine()
		line.Start(time.Now(), record.Info, "work", "stuck")
		if _, err := r.Append(line.Finish(1000), 100); err != nil {
			t.Fatal(err)
		}
		line.Free()
	}
	// Wait for the collector's start record, so that it is not among what this Close leaves unwritten.
	eventually(t, dir, func(all []entry) bool { return len(all) == 1 })
	ctx, cancel := context.WithTimeout(context.Background(), 50*time.Millisecond)
	defer cancel()
	err = m.Close(ctx)
	var undelivered *UndeliveredError
	if !errors.As(err, &undelivered) {
		t.Fatalf("got %v, want an UndeliveredError", err)
	}
	if undelivered.Records != 7 || undelivered.Runs[id] != 7 || len(undelivered.Runs) != 1 {
		t.Errorf("got %+v, want 7 records, all of %v", undelivered, id)
	}
	if !errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), "w9: 7") {
		t.Errorf(`error: got %v, want context.DeadlineExceeded with "w9: 7"`, err)
	}
	if again := m.Close(context.Background()); !errors.As(again, &undelivered) {
		t.Errorf("second Close: got %v, want a %T", again, undelivered)
	}
	if got := len(readLog(t, dir)); got != 2 { // the job's start and end
		t.Errorf("got %d records in the log, want 2", got)
	}

	// Now the worker dies. The next master delivers its buffer.
	testutil.Must(t, r.Close())
	next := start(t, testConfig(dir))
	all := eventually(t, dir, func(all []entry) bool {
		_, ok := find(all, func(e entry) bool { return e.DeadRun == id.Run })
		return ok
	})
	death, _ := find(all, func(e entry) bool { return e.DeadRun == id.Run })
	if death.Level != "error" || death.Worker != "w9" || death.LastSeq != 7 || death.Recovered != 7 || death.Run == id.Run {
		t.Errorf("record of the death: got %+v, want an error of w9 with last seq 7 and 7 recovered, "+
			"in a run other than %v",
			death, id.Run)
	}
	if n := len(slices.DeleteFunc(all, func(e entry) bool { return e.Run != id.Run })); n != 7 {
		t.Errorf("%d records of the dead run, want 7", n)
	}
	if err := next.Close(testutil.Context(t)); err != nil {
		t.Error(err)
	}
}

// Close waits for a slow worker beyond CloseTimeout, as long as it makes progress.
func TestCloseWaitsAsLongAsRecordsArrive(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t.TempDir())
	cfg.CloseTimeout = 2 * time.Second
	m := start(t, cfg)
	id := record.Identity{App: "etl", Worker: "w9", Run: wire.NewRunID()}
	r, err := ring.Create(filepath.Join(layout.StatePath(cfg.Dir, layout.BufferDir), ring.FileName(id)), 64<<10, ring.Owner{Identity: id, SubjectPrefix: "logs"})
	testutil.Must(t, err)
	const records = 12
	for range records {
		line := encode.GetLine()
		line.Start(time.Now(), record.Info, "work", "slow")
		if _, err := r.Append(line.Finish(1000), 100); err != nil {
			t.Fatal(err)
		}
		line.Free()
	}
	closed := make(chan error, 1)
	go func() { closed <- m.Close(context.Background()) }()
	tick := time.NewTicker(cfg.CloseTimeout / 8)
	defer tick.Stop()
	for seq := range uint64(records) {
		<-tick.C
		select {
		case err := <-closed:
			t.Fatalf("Close returned after %d acknowledged records (error %v), want it to wait for all %v",
				seq, err, records)
		default:
		}
		r.Release(seq + 1)
	}
	if err := <-closed; err != nil {
		t.Error(err)
	}
	_ = r.Remove()
}

func TestValidateReportsAllProblems(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "new")
	_, err := Start(context.Background(), Config{
		Dir: dir, App: strings.Repeat("x", 300), Handlers: []string{"nosuch://x", "json://"}, FSync: "sometimes",
		Prefix: "a b", Port: 70000, Buffer: 1, Levels: "loud",
	})
	if err == nil {
		t.Fatal("Start succeeded, want an error")
	}
	settings := map[string]bool{}
	for _, p := range problem.FromError(err) {
		settings[p.Setting] = true
	}
	for _, want := range []string{"LOGBRAID_APP", "Config.Handlers", "LOGBRAID_FSYNC", "LOGBRAID_PREFIX", "LOGBRAID_LISTEN", "LOGBRAID_BUFFER", "LOGBRAID_LEVELS"} {
		if !settings[want] {
			t.Errorf("want %s among the problems, got %v", want, err)
		}
	}
	if _, err := os.Stat(dir); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("stat of the log directory returned %v, want os.ErrNotExist", err)
	}
}

// Environment variables for the nats CLI must not affect a worker's connection to its master.
func TestWorkerEnvOverridesNATSVariables(t *testing.T) {
	dir := t.TempDir()
	m := start(t, testConfig(dir))
	env := append([]string{
		"NATS_URL=nats://elsewhere.example:4222", "NATS_CREDS=/nowhere/creds", "NATS_TOKEN=x", "NATS_USER=y", "NATS_CA=/nowhere/ca",
		"LOGBRAID_NATS_CREDS=/nowhere/creds", "LOGBRAID_NATS_TOKEN=other", "LOGBRAID_WORKER=other",
	}, m.WorkerEnv("w1")...)
	w := startRole(t, "close", env...)
	if l := w.Line(); l != "logged" {
		t.Fatalf(`the worker printed %q, want "logged"`, l)
	}
	_ = w.Stdin.Close()
	if st := w.Wait(); !st.Success() {
		t.Fatalf("got %v, want exit status 0", st)
	}
	if n := len(readLog(t, dir)); n != 11 {
		t.Errorf("%d records, want the collector's and 10", n)
	}
}

// "logbraid stats" and "logbraid healthcheck" find every master by its log directory.
func TestMasterStatusIsReachableViaLogDirectory(t *testing.T) {
	needs.Sockets(t)
	dir := t.TempDir()
	m := start(t, testConfig(dir))
	target := status.Target{Dir: dir}
	if err := target.Health(testutil.Context(t)); err != nil {
		t.Error(err)
	}
	if r, err := target.Stats(testutil.Context(t)); err != nil || r.PID != os.Getpid() || r.Dir != dir {
		t.Errorf("got %+v, %v; want PID %v and directory %v", r, err, os.Getpid(), dir)
	}
	testutil.Must(t, m.Close(testutil.Context(t)))
	if err := target.Health(testutil.Context(t)); !errors.Is(err, status.ErrNotRunning) {
		t.Errorf("after the end: got %v, want status.ErrNotRunning", err)
	}
}
