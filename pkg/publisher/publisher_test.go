package publisher_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func open(t testing.TB, cfg publisher.Config) *publisher.Publisher {
	t.Helper()
	return openWith(t, cfg, publisher.New)
}

func openWith(t testing.TB, cfg publisher.Config, start func(publisher.Config) (*publisher.Publisher, error)) *publisher.Publisher {
	t.Helper()
	if cfg.Console == nil {
		cfg.Console = io.Discard
	}
	p, err := start(cfg)
	testutil.Must(t, err)
	t.Cleanup(func() {
		publisher.Abort(p)
	})
	return p
}

func timeoutContext(t testing.TB, d time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), d)
	t.Cleanup(cancel)
	return ctx
}

func mustClose(t testing.TB, p *publisher.Publisher) {
	t.Helper()
	testutil.Must(t, p.Close(testutil.Context(t)))
}

// closeAfterDrops expects Close to deliver the buffer, and to fail if and only if records were dropped.
func closeAfterDrops(t *testing.T, p *publisher.Publisher) {
	t.Helper()
	err := p.Close(testutil.Context(t))
	dropped := p.Stats().Dropped
	if dropped == 0 {
		testutil.Must(t, err)
		return
	}
	unacked, ok := errors.AsType[*publisher.UnackedError](err)
	if !ok || unacked.Dropped != dropped || unacked.Records+unacked.Rejected+unacked.Lost != 0 {
		t.Fatalf("Close returned %v, want an UnackedError with only %d dropped records", err, dropped)
	}
}

// forEachBufferKind runs f with a buffer in memory and with one in a file.
func forEachBufferKind(t *testing.T, f func(t *testing.T, dir string)) {
	t.Helper()
	t.Run("memory", func(t *testing.T) { f(t, publisher.NoBufferDir) })
	t.Run("file", func(t *testing.T) { f(t, t.TempDir()) })
}

func TestEveryRecordOnceInOrder(t *testing.T) {
	forEachBufferKind(t, func(t *testing.T, dir string) {
		b := startServer(t)
		c := startCollector(t, b, nil)
		cfg := config(b)
		cfg.BufferDir = dir
		p := open(t, cfg)
		const writers, each = 8, 2000
		var wg sync.WaitGroup
		for w := range writers {
			wg.Go(func() {
				log := p.Logger(fmt.Sprint("w", w))
				for i := range each {
					log.Info(fmt.Sprint(i))
				}
			})
		}
		wg.Wait()
		testutil.Must(t, p.Flush(testutil.Context(t)))
		if s := p.Stats(); s.Acked != writers*each || s.Buffered != 0 || !s.Connected {
			t.Errorf("after flush: got %+v, want %v acked, 0 buffered and a connection", s, writers*each)
		}
		mustClose(t, p)
		r := c.check(p)
		if len(r.lines) != writers*each {
			t.Fatalf("got %d lines, want %v", len(r.lines), writers*each)
		}
		next := map[string]int{}
		for _, l := range r.lines {
			rec, err := record.Parse([]byte(strings.TrimSuffix(l, "\n")))
			testutil.Must(t, err)
			if rec.Msg != fmt.Sprint(next[rec.Logger]) {
				t.Fatalf("logger %s: record %s, want %d", rec.Logger, rec.Msg, next[rec.Logger])
			}
			next[rec.Logger]++
		}
	})
}

// A resent batch has the same bytes.
func TestResentBytesAreTheSame(t *testing.T) {
	t.Parallel()
	b := startServer(t)
	seen := map[uint64]string{}
	c := startCollector(t, b, func(n int, batch wire.Batch, payload []byte) action {
		if old, ok := seen[batch.First]; ok && old != string(payload) {
			t.Errorf("batch %+v was %q, is %q; want it unchanged", batch, old, payload)
		}
		seen[batch.First] = string(payload)
		if n == 1 {
			return loseMessage
		}
		return commit
	})
	p := open(t, config(b))
	p.Logger("test").Info("first")
	c.await("the first message", func() bool { return c.messages > 0 })
	for i := range 100 {
		p.Logger("test").Info(fmt.Sprint(i)) // must not join the batch in flight
	}
	mustClose(t, p)
	c.check(p)
}

// A record that the collector rejects is dropped, and no other record is affected.
func TestRejectedRecordIsDropped(t *testing.T) {
	b := startServer(t)
	c := startCollector(t, b, func(_ int, _ wire.Batch, payload []byte) action {
		if strings.Contains(string(payload), "poison") {
			return reject
		}
		return commit
	})
	p := open(t, config(b))
	log := p.Logger("test")
	for i := range 50 {
		log.Info(fmt.Sprint(i))
	}
	log.Error("poison")
	for i := range 50 {
		log.Info(fmt.Sprint(i))
	}
	// Flush and Close report that not all records arrived.
	for _, wait := range []func(context.Context) error{p.Flush, p.Close} {
		var unacked *publisher.UnackedError
		if err := wait(testutil.Context(t)); !errors.As(err, &unacked) || unacked.Rejected != 1 || unacked.Records != 0 {
			t.Errorf("got %v, want an error for 1 rejected and 0 unacknowledged records", err)
		}
	}
	r := c.check(p)
	s := p.Stats()
	if s.Dropped != 1 || len(s.Drops) != 1 || s.Drops[0] != (publisher.Drop{Level: record.Error, Reason: "rejected", Count: 1}) {
		t.Errorf("got %+v, want 1 drop, of a rejected error record", s)
	}
	if reportedDrops, _ := r.reportedDrops(t); reportedDrops != 1 {
		t.Errorf("got %d reported drops, want 1", reportedDrops)
	}
}

// A message that was damaged in transit is accepted when it is resent.
func TestRejectedBatchIsResent(t *testing.T) {
	b := startServer(t)
	c := startCollector(t, b, func(n int, _ wire.Batch, _ []byte) action {
		if n <= 2 {
			return reject
		}
		return commit
	})
	p := open(t, config(b))
	p.Logger("test").Info("hello")
	mustClose(t, p)
	if c.check(p); p.Stats().Dropped != 0 {
		t.Errorf("got %+v, want no drops", p.Stats())
	}
}

// The publisher starts before the server, and the server before the collector.
func TestStartsBeforeServerAndCollector(t *testing.T) {
	b := startServer(t)
	b.stop()
	p := open(t, config(b))
	p.Logger("test").Info("early")
	if s := p.Stats(); s.Buffered != 1 || s.Connected {
		t.Errorf("got %+v, want 1 record buffered and no connection", s)
	}
	b.start()
	err := p.Flush(timeoutContext(t, 300*time.Millisecond))
	var unacked *publisher.UnackedError
	if !errors.As(err, &unacked) || unacked.Records != 1 || !errors.Is(err, context.DeadlineExceeded) {
		t.Fatalf("flush without a collector: got %v, want context.DeadlineExceeded with 1 unacknowledged record", err)
	}
	c := startCollector(t, b, nil)
	mustClose(t, p)
	if r := c.check(p); len(r.lines) != 1 {
		t.Errorf("got %d lines, want 1", len(r.lines))
	}
}

func TestLongRecordIsTruncatedAndBlocksNothing(t *testing.T) {
	b := startServer(t)
	b.stop()
	b.maxPayload = 16 << 10
	b.start()
	c := startCollector(t, b, nil)
	p := open(t, config(b))
	log := p.Logger("test")
	log.Info("before")
	log.Info(strings.Repeat("long ", 20_000))
	log.Info("after")
	mustClose(t, p)
	r := c.check(p)
	if len(r.lines) != 3 || !strings.Contains(r.lines[1], `"truncated":true`) || !strings.Contains(r.lines[2], "after") {
		t.Errorf(`got %d lines, want 3, the second truncated and the third with "after"`, len(r.lines))
	}
}

func TestOverflowSheds(t *testing.T) {
	forEachBufferKind(t, func(t *testing.T, dir string) {
		b := startServer(t)
		cfg := config(b)
		cfg.BufferDir = dir
		cfg.Buffer = 64 << 10
		cfg.Overflow = "shed"
		p := open(t, cfg)
		log := p.Logger("test")
		// No collector runs. Debug may fill 70 percent of the buffer, info 20 more, warnings the rest.
		for range 1000 {
			log.Debug("d")
		}
		for range 1000 {
			log.Info("i")
		}
		for range 1000 {
			log.Warn("w")
		}
		s := p.Stats()
		dropped := map[record.Level]uint64{}
		for _, d := range s.Drops {
			if d.Reason != "buffer full" {
				t.Errorf(`got %+v, want reason "buffer full"`, d)
			}
			dropped[d.Level] += d.Count
		}
		kept := map[record.Level]uint64{}
		for _, l := range []record.Level{record.Debug, record.Info, record.Warn} {
			kept[l] = 1000 - dropped[l]
		}
		if kept[record.Debug] < 200 || kept[record.Info] < 50 || kept[record.Warn] < 20 ||
			kept[record.Debug] < 3*kept[record.Info] || kept[record.Info] < kept[record.Warn] {
			t.Errorf("kept %v, want at least 200 debug, 50 info and 20 warn, with debug >= 3*info and info >= warn",
				kept)
		}
		if s.Logged < 3000 || s.Logged != s.Dropped+s.Buffered {
			t.Errorf("got %+v, want at least 3000 logged, each dropped or buffered", s)
		}
		c := startCollector(t, b, nil)
		closeAfterDrops(t, p)
		r := c.check(p)
		reportedDrops, records := r.reportedDrops(t)
		if reportedDrops != s.Dropped || records == 0 {
			t.Errorf("got %d drops reported in %d records, want %d in at least 1", reportedDrops, records, s.Dropped)
		}
	})
}

// With OVERFLOW=shed a program does not block in an outage, whatever level it logs at.
func TestFatalRecordsDoNotBlockWithOverflowShed(t *testing.T) {
	t.Parallel()
	b := startServer(t)
	cfg := config(b)
	cfg.Overflow = "shed"
	cfg.CloseTimeout = time.Hour
	publisher.SetAckTimeout(&cfg, 50*time.Millisecond)
	p := open(t, cfg)
	b.stop()
	w := p.Writer(publisher.LineOptions{})
	for range 1000 { // only the first call may wait, and only briefly
		fmt.Fprintln(w, `{"level":"fatal","msg":"c"}`)
	}
	b.start()
	c := startCollector(t, b, nil)
	mustClose(t, p)
	if r := c.check(p); len(r.lines) != 1000 {
		t.Errorf("got %d lines, want 1000", len(r.lines))
	}
}

func TestCloseWithDeadline(t *testing.T) {
	forEachBufferKind(t, func(t *testing.T, dir string) {
		b := startServer(t)
		cfg := config(b)
		cfg.BufferDir = dir
		p := open(t, cfg)
		for range 7 {
			p.Logger("test").Info("m")
		}
		err := p.Close(timeoutContext(t, 50*time.Millisecond))
		var unacked *publisher.UnackedError
		if !errors.As(err, &unacked) || unacked.Records != 7 || (unacked.Kept != "") != (dir != publisher.NoBufferDir) {
			t.Fatalf("close: got %v, want 7 unacknowledged records, with kept=%v", err, dir != publisher.NoBufferDir)
		}
		if err := p.Close(context.Background()); !errors.As(err, &unacked) || unacked.Records != 7 {
			t.Errorf("second close: got %v, want 7 unacknowledged records", err)
		}
		if err := p.Flush(context.Background()); !errors.Is(err, publisher.ErrClosed) {
			t.Errorf("flush after close: got %v, want ErrClosed", err)
		}
		p.Logger("test").Info("late")
		if s := p.Stats(); s.Refused != 1 || s.Logged != 7 || s.Buffered != 7 {
			t.Errorf("got %+v, want 1 refused, 7 logged and 7 buffered", s)
		}
		if dir == publisher.NoBufferDir {
			return
		}
		c := startCollector(t, b, nil)
		if report := drain(t, dir, b); len(report.Runs) != 1 || report.Runs[0].Sent != 7 || report.Runs[0].Last != 7 {
			t.Fatalf("drain: got %+v, want 1 run with 7 records sent and last seq 7", report)
		}
		if r := c.run(p.Identity()); len(r.lines) != 7 || !r.ended {
			t.Errorf("got %d lines, ended %v; want 7 and true", len(r.lines), r.ended)
		}
		checkNoFiles(t, dir)
	})
}
