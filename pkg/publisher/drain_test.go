package publisher_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/base/private"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/internal/worker/sender"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func checkNoFiles(t testing.TB, dir string) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	testutil.Must(t, err)
	for _, e := range entries {
		t.Errorf("got file %s, want an empty directory", e.Name())
	}
}

func drain(t testing.TB, dir string, b *natsServer) sender.Report {
	t.Helper()
	report, err := tryDrain(t, dir, b)
	if err != nil {
		t.Fatalf("drain: %v", err)
	}
	return report
}

func tryDrain(t testing.TB, dir string, b *natsServer) (sender.Report, error) {
	t.Helper()
	return sender.Drain(testutil.Context(t), sender.DrainConfig{Dir: dir, Target: sender.Target{NATS: natsconn.Config{URL: b.url()}}})
}

// onlyRun returns the collector's single run, apart from the one that reports its death.
func (c *fakeCollector) onlyRun() (string, *fakeRun) {
	c.t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	for id, r := range c.runs {
		_, died := c.runs[sender.DeathRunID(id)]
		if len(c.runs) == 1 || len(c.runs) == 2 && died {
			return id, r
		}
	}
	c.t.Fatalf("got %d runs, want 1", len(c.runs))
	return "", nil
}

func parse(t testing.TB, line string) record.Record {
	t.Helper()
	rec, err := record.Parse([]byte(strings.TrimSuffix(line, "\n")))
	testutil.Must(t, err)
	return rec
}

// checkComplete checks that every accepted record has arrived once, in order, and that the counts are exact to the end of the
// run.
func checkComplete(t testing.TB, r *fakeRun, accepted []string) {
	t.Helper()
	got := map[string]bool{}
	next := map[string]int{}
	for i, l := range r.lines {
		rec := parse(t, l)
		if rec.Seq != r.seqs[i] || i > 0 && r.seqs[i] != r.seqs[i-1]+1 {
			t.Fatalf("line %d has seq %d, want %v and no gap before it", i, rec.Seq, r.seqs[i])
		}
		if rec.Logger == wire.OwnLogger {
			continue
		}
		if rec.Msg != fmt.Sprint(next[rec.Logger]) {
			t.Fatalf("logger %s: %s, want %d", rec.Logger, rec.Msg, next[rec.Logger])
		}
		next[rec.Logger]++
		got[rec.Logger+" "+rec.Msg] = true
	}
	for _, a := range accepted {
		if !got[a] {
			t.Fatalf("%q was accepted and is not there", a)
		}
	}
	if !r.ended || r.lost != 0 || r.dropped != 0 || uint64(len(r.lines)) != r.last {
		t.Errorf("got %d lines, last %d, dropped %d, lost %d, ended %v; want an ended run with every line, "+
			"none dropped or lost",
			len(r.lines), r.last, r.dropped, r.lost, r.ended)
	}
}

// kill -9 under load, with a batch in flight.
func TestKilledUnderLoad(t *testing.T) {
	for _, n := range []int{1, 50, 5000, 20000} {
		b := startServer(t)
		c := startCollector(t, b, nil)
		dir := t.TempDir()
		w := start(t, "log for ever", dir, b.url())
		accepted := make([]string, n)
		for i := range accepted {
			accepted[i] = w.Line()
		}
		w.Kill()
		rest := w.Rest()
		w.Wait()
		report := drain(t, dir, b)
		if len(report.Runs) != 1 || report.Runs[0].Closed || report.Runs[0].PID != w.Cmd.Process.Pid || report.Runs[0].Crash != "" {
			t.Errorf("got report %+v, want 1 unclosed run of process %v without a crash", report, w.Cmd.Process.Pid)
		}
		_, r := c.onlyRun()
		checkComplete(t, r, append(accepted, rest...))
		if report.Runs[0].Last != r.last {
			t.Errorf("got report %+v, want last seq %d", report, r.last)
		}
		checkNoFiles(t, dir)
	}
}

// No drainer takes a live owner's file. A drainer that is killed midway leaves the file to the next. Of two concurrent
// drainers, one does the work.
func TestDrainersLockBufferFiles(t *testing.T) {
	b := startServer(t)
	var mu sync.Mutex
	dropAcks := true
	c := startCollector(t, b, func(n int, _ wire.Batch, _ []byte) action {
		mu.Lock()
		defer mu.Unlock()
		if dropAcks {
			return loseAck // written, but not acknowledged
		}
		return commit
	})
	dir := t.TempDir()
	w := start(t, "log for ever", dir, b.url())
	accepted := make([]string, 2000)
	for i := range accepted {
		accepted[i] = w.Line()
	}
	if report := drain(t, dir, b); report.InUse != 1 || len(report.Runs) != 0 {
		t.Errorf("with a living owner: got %+v, want 1 buffer in use and no runs", report)
	}
	w.Kill()
	rest := w.Rest()
	w.Wait()
	accepted = append(accepted, rest...)

	// Everything that the dead drainer sent has arrived once the server has noticed its disconnect.
	testutil.Until(t, "only the collector is connected", func() bool { return b.srv.NumClients() <= 1 })
	c.barrier()
	c.mu.Lock()
	before := c.messages
	c.mu.Unlock()
	d := start(t, "drain", dir, b.url())
	c.await("the drainer's first message", func() bool { return c.messages > before })
	if report := drain(t, dir, b); report.InUse != 1 {
		t.Errorf("with another drainer: got %+v, want 1 buffer in use", report)
	}
	d.Kill()
	d.Wait()

	mu.Lock()
	dropAcks = false
	mu.Unlock()
	var wg sync.WaitGroup
	sum := make(chan int, 2)
	for range 2 {
		wg.Go(func() { sum <- len(drain(t, dir, b).Runs) })
	}
	wg.Wait()
	if a, b := <-sum, <-sum; a+b != 1 {
		t.Errorf("two drainers delivered %d and %d runs, want 1 in all", a, b)
	}
	_, r := c.onlyRun()
	checkComplete(t, r, accepted)
	checkNoFiles(t, dir)
}

func TestDrainRejectsInvalidSettings(t *testing.T) {
	if _, err := sender.Drain(t.Context(), sender.DrainConfig{Dir: t.TempDir(), Target: sender.Target{BatchCompression: "gzip"}}); err == nil || !strings.Contains(err.Error(), "LOGBRAID_BATCH_COMPRESSION") {
		t.Errorf(`drain with gzip: got %v, want an error with "LOGBRAID_BATCH_COMPRESSION"`, err)
	}
}

// A process that ends without Close loses nothing, even if no collector runs at first.
func TestDrainWithDeadline(t *testing.T) {
	b := startServer(t)
	dir := t.TempDir()
	w := start(t, "log and exit", dir, b.url())
	w.Wait()
	_, err := sender.Drain(timeoutContext(t, 100*time.Millisecond), sender.DrainConfig{Dir: dir, Target: sender.Target{NATS: natsconn.Config{URL: b.url()}}})
	var kept *sender.UndeliveredError
	if !errors.As(err, &kept) || kept.Records != 10 || !errors.Is(err, context.DeadlineExceeded) {
		t.Fatalf("drain without a collector: got %v, want context.DeadlineExceeded with 10 records kept", err)
	}
	startCollector(t, b, nil)
	if report := drain(t, dir, b); len(report.Runs) != 1 || report.Runs[0].Sent != 10 {
		t.Errorf("got report %+v, want 1 run with 10 records sent", report)
	}
	checkNoFiles(t, dir) // the empty crash output included
}

// A buffer that cannot be delivered, because its subject is no longer read, does not block the others.
func TestUndeliverableBufferBlocksNoOther(t *testing.T) {
	b := startServer(t)
	dir := t.TempDir()
	lost, fine := record.Identity{App: "etl", Worker: "w1", Run: "0000000000"}, record.Identity{App: "etl", Worker: "w2", Run: "1111111111"}
	leftover(t, dir, lost, "gone", 1)
	leftover(t, dir, fine, "logs", 1)
	c := startCollector(t, b, nil)
	cfg := sender.DrainConfig{Dir: dir, Target: sender.Target{NATS: natsconn.Config{URL: b.url()}}, AckTimeout: 20 * time.Millisecond}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error)
	go func() {
		_, err := sender.Drain(ctx, cfg)
		done <- err
	}()
	c.await("the second buffer", func() bool { r := c.runs[fine.Run]; return r != nil && r.ended })
	cancel()
	var kept *sender.UndeliveredError
	if err := <-done; !errors.As(err, &kept) || kept.Records != 1 || !strings.Contains(kept.Path, lost.Run) {
		t.Errorf("got %v, want an error for 1 record kept in the buffer of run %v", err, lost.Run)
	}
}

// If a run ends before an earlier run's buffer is drained, Close waits for the drain.
func TestCloseWaitsForLeftoverBuffers(t *testing.T) {
	b := startServer(t)
	dir := t.TempDir()
	earlier := record.Identity{App: "etl", Worker: "w1", Run: "0000000000"}
	leftover(t, dir, earlier, "logs", 1)
	lost := false
	c := startCollector(t, b, func(_ int, batch wire.Batch, _ []byte) action {
		if batch.Run == earlier.Run && !lost { // it is resent after a second
			lost = true
			return loseMessage
		}
		return commit
	})
	cfg := config(b)
	cfg.Worker, cfg.BufferDir = earlier.Worker, dir
	publisher.SetDrainTimeout(&cfg, testutil.Timeout)
	p := open(t, cfg)
	p.Logger("test").Info("hello")
	mustClose(t, p)
	c.check(p)
	if r := c.run(earlier); len(r.lines) != 1 || !r.ended {
		t.Errorf("got %d lines of the earlier run, ended: %v; want 1 and true", len(r.lines), r.ended)
	}
	checkNoFiles(t, dir)
}

// Each sibling dies only after the previous one's buffer was delivered, so at least the second needs another scan.
func TestRunningWorkerDrainsDeadSiblingsBuffers(t *testing.T) {
	b := startServer(t)
	sent := make(chan string, 100)
	c := startCollector(t, b, func(_ int, batch wire.Batch, _ []byte) action {
		sent <- batch.Run
		return commit
	})
	cfg := config(b)
	cfg.BufferDir = t.TempDir()
	publisher.SetLeftoverPause(&cfg, 10*time.Millisecond)
	publisher.SetDrainTimeout(&cfg, testutil.Timeout)
	p := open(t, cfg)
	var siblings []record.Identity
	for _, run := range []string{"0000000001", "0000000002"} {
		id := record.Identity{App: "etl", Worker: "sibling", Run: run}
		g := leftover(t, t.TempDir(), id, "logs", 3)
		testutil.Must(t, os.Rename(g.path, filepath.Join(cfg.BufferDir, filepath.Base(g.path))))
		for got, ctx := "", testutil.Context(t); got != run; {
			select {
			case got = <-sent:
			case <-ctx.Done():
				t.Fatalf("run %s was not delivered", run)
			}
		}
		siblings = append(siblings, id)
	}
	mustClose(t, p)
	for _, id := range siblings {
		if r := c.run(id); len(r.lines) != 3 {
			t.Errorf("got %d lines of run %s, want 3", len(r.lines), id.Run)
		}
	}
}

// Close waits for a drain no longer than its deadline, and not for an undeliverable file. The rest stays for the next start.
func TestCloseAbandonsStalledDrain(t *testing.T) {
	for name, c := range map[string]struct {
		patience time.Duration
		cancel   bool
	}{
		"the time of Close is over": {testutil.Timeout, true},
		"nobody takes it":           {10 * time.Millisecond, false},
	} {
		t.Run(name, func(t *testing.T) {
			b := startServer(t)
			dir := t.TempDir()
			earlier := record.Identity{App: "etl", Worker: "w1", Run: "0000000000"}
			leftover(t, dir, earlier, "logs", 1)
			var taken atomic.Bool
			coll := startCollector(t, b, func(_ int, batch wire.Batch, _ []byte) action {
				if batch.Run == earlier.Run && !taken.Load() {
					return loseMessage
				}
				return commit
			})
			cfg := config(b)
			cfg.Worker, cfg.BufferDir = earlier.Worker, dir
			// Otherwise the start makes a single attempt of its own, which gives up just when this test calls Close.
			// A drain that is stopped between that attempt and the next keeps the file, but does not warn.
			cfg.Overflow = "shed"
			publisher.SetDrainTimeout(&cfg, c.patience)
			diagnostics := new(bytes.Buffer)
			cfg.Diagnostics = slog.New(slog.NewTextHandler(diagnostics, nil))
			p := open(t, cfg)
			p.Logger("test").Info("hello")
			private.Of(p).Supervisor().DrainAtClose() // as exec does after a failure
			coll.await("the earlier run's record", func() bool {
				return slices.ContainsFunc(coll.batches, func(b wire.Batch) bool { return b.Run == earlier.Run })
			})
			ctx, cancel := context.WithCancel(testutil.Context(t))
			defer cancel()
			if c.cancel {
				go func() {
					<-p.SenderEnded()
					cancel()
				}()
			}
			if err := p.Close(ctx); err != nil {
				t.Errorf("close, with all of its own delivered: %v", err)
			}
			mustClose(t, p) // returns when everything has ended
			coll.check(p)
			if n := strings.Count(diagnostics.String(), "kept for the next start"); n != 1 {
				t.Errorf("got %d warnings about the kept buffer, want 1: %s", n, diagnostics)
			}
			taken.Store(true)
			if report := drain(t, dir, b); len(report.Runs) != 1 || report.InUse != 0 || report.Runs[0].Identity != earlier {
				t.Errorf("drained afterwards: got %+v, want only the run %v and no buffer in use", report, earlier)
			}
			checkNoFiles(t, dir)
		})
	}
}

// Only the damaged records are lost. The damage is reported, and the file is kept.
func TestDrainSalvagesDamagedBuffer(t *testing.T) {
	b := startServer(t)
	dir := t.TempDir()
	w := start(t, "log and exit", dir, b.url())
	w.Wait()
	files, err := filepath.Glob(filepath.Join(dir, "*"+ring.Suffix))
	if err != nil || len(files) != 1 {
		t.Fatalf("got files %v (error %v), want 1 file", files, err)
	}
	text, err := os.ReadFile(files[0])
	testutil.Must(t, err)
	at := strings.Index(string(text), `"msg":"4"`)
	text[at+7] ^= 1
	testutil.Must(t, os.WriteFile(files[0], text, 0o600))
	testutil.WriteFile(t, filepath.Join(dir, "x-1.ring"), "garbage")
	c := startCollector(t, b, nil)
	report, err := tryDrain(t, dir, b)
	if !errors.Is(err, ring.ErrBadHeader) || len(report.Unreadable) != 1 {
		t.Errorf("the file that is no buffer: got %+v, %v; want 1 unreadable file and ring.ErrBadHeader", report, err)
	}
	if len(report.Runs) != 1 || report.Runs[0].Damage != "1 record damaged" {
		t.Fatalf(`got report %+v, want 1 run with "1 record damaged"`, report)
	}
	if _, err := os.Stat(report.Runs[0].SetAside); err != nil {
		t.Errorf("the damaged file: %v", err)
	}
	if _, r := c.onlyRun(); len(r.lines) != 9 || r.lost != 1 || r.last != 10 || !r.ended {
		t.Errorf("got %d lines, lost %d, last %d, ended %v; want 9, 1, 10 and true",
			len(r.lines), r.lost, r.last, r.ended)
	}
	if report := drain(t, dir, b); len(report.Runs) != 0 {
		t.Errorf("drained again: got %+v, want no runs", report)
	}
}
