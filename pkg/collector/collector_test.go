package collector

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/base/private"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/natsserver"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestFromPublisherToFile(t *testing.T) {
	b := startServer(t)
	dir := t.TempDir()
	c := b.start(t, Config{Dir: dir, Version: "v1.2.3"})
	p := b.publisher(t, "etl", "w1")
	p.log(3, record.Info, "etl.load", "hello")
	if a := p.send(); a.Kind != wire.AckCommitted || a.Seq != 3 {
		t.Fatalf("answer %+v, want an ack of 3", a)
	}
	p.drop(2)
	if a := p.end(); a.Kind != wire.AckCommitted || a.Seq != 5 {
		t.Fatalf("got answer to the end: %+v, want seq 5 committed", a)
	}
	s := c.Stats()
	for i, run := range s.Runs {
		if run.LastSeen.Unix() < s.Started.Unix() {
			t.Errorf("last seen at %v, want after the start at %v", run.LastSeen, s.Started)
		}
		s.Runs[i].LastSeen = time.Time{}
	}
	if want := (RunStats{App: "etl", Worker: "w1", Run: p.id.Run, Totals: Totals{Logged: 5, Written: 3, Dropped: 2}, Ended: true}); len(s.Runs) != 1 || s.Runs[0] != want || s.Totals != want.Totals {
		t.Errorf("got runs %+v and totals %+v, want only %+v and its totals", s.Runs, s.Totals, want)
	}
	if !s.Connected || s.Own != 1 || s.Handlers[0].Records != 4 || s.Started.IsZero() || s.Run == "" {
		t.Errorf("stats: got %+v, want a connection, 1 own record, 4 handled records, a start time and a run", s)
	}
	closeNow(t, c)
	again := b.start(t, Config{Dir: dir})
	if got := again.Stats(); got.Before != s.Totals || got.Totals != s.Totals {
		t.Errorf("after a second start: got %+v, want Before and Totals to be %+v", got, s.Totals)
	}
	closeNow(t, again)

	lines := strings.SplitAfter((&rig{t: t, logDir: dir}).read("app.jsonl"), "\n")
	if len(lines) != 6 || strings.Join(lines[1:4], "") != p.text(1, 2, 3) {
		t.Errorf("got file %q, want 5 lines, with records 1 to 3 after the first", lines)
	}
	first, err := record.Parse([]byte(lines[0]))
	if err != nil || first.Msg != "logbraid collector started" || first.Level != record.Info || first.App != ownApp || first.Worker != ownWorker || first.Run != s.Run || first.Seq != 1 {
		t.Errorf(`the first record: got %s, %v; want "logbraid collector started" at info from %v/%v, run %v, seq 1`,
			lines[0], err, ownApp, ownWorker, s.Run)
	}
	inURL := strings.ReplaceAll(dir, " ", "%20")
	for key, want := range map[string]string{
		"version": `"v1.2.3"`, "delivery": `"direct"`, "directory": fmt.Sprintf("%q", dir), "fsync": `"1s"`,
		"handlers": fmt.Sprintf("[%q,%q,%q]", "json://"+inURL+"/app.jsonl", "file://"+inURL+"/app.log", "console://stderr?level=warn"),
	} {
		if got, _ := first.Get(key); string(got) != want && runtime.GOOS != "windows" {
			t.Errorf("%s is %s, want %s", key, got, want)
		}
	}
}

// Records that were published before Close are in the files when it returns.
func TestCloseWritesReceivedRecords(t *testing.T) {
	b := startServer(t)
	dir := t.TempDir()
	c := b.start(t, Config{Dir: dir})
	const n = 5000
	for i := range n {
		b.publish(t, "logs.etl.x", fmt.Sprint("foreign ", i))
	}
	testutil.Must(t, natsclient.Flush(b.nc))
	closeNow(t, c)
	text := (&rig{t: t, logDir: dir}).read("app.jsonl")
	if got := strings.Count(text, `"foreign":true`); got != n {
		t.Errorf("got %d foreign records, want %d", got, n)
	}
	checkSeqs(t, text)
	// A second Close succeeds, and the lock is released.
	closeNow(t, c)
	closeNow(t, b.start(t, Config{Dir: dir}))
}

// A collector may start before its server, and outlive it.
func TestCollectorStartsBeforeAndOutlivesServer(t *testing.T) {
	port := freeport.Get(t)
	url := fmt.Sprintf("nats://127.0.0.1:%d", port)
	type result struct {
		c   *Collector
		err error
	}
	started := make(chan result, 1)
	dir := t.TempDir()
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), testutil.Timeout)
		defer cancel()
		c, err := Start(ctx, Config{Dir: dir, NATS: natsconn.Config{URL: url}})
		started <- result{c, err}
	}()
	second := natsserver.Start(t, func(o *server.Options) { o.Port = port })
	got := <-started
	if got.err != nil {
		t.Fatal(got.err)
	}
	nc := natsclient.Connect(t, url)
	p := (&natsServer{nc: nc}).publisher(t, "etl", "w1")
	p.log(1, record.Info, "l", "m")
	p.send()
	second.Shutdown()
	second.WaitForShutdown()
	closeNow(t, got.c) // without a server
	if text := (&rig{t: t, logDir: dir}).read("app.jsonl"); linesOfRun(text, p.id.Run) != p.text(1) {
		t.Errorf("got file:\n%s\nwant record 1", text)
	}
}

func TestStartTimesOutWithoutServer(t *testing.T) {
	dir := t.TempDir()
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	_, err := Start(ctx, Config{Dir: dir, NATS: natsconn.Config{URL: "nats://127.0.0.1:1"}, Handlers: []string{"console://stderr", "json://" + dir + "/x.jsonl"}})
	if !errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), "wait for the NATS server") {
		t.Errorf("start: got %v, want context.DeadlineExceeded from the wait for the server", err)
	}
	// The failed start has released the lock.
	b := startServer(t)
	closeNow(t, b.start(t, Config{Dir: dir}))
}

// If the server denies the subscription, Start fails. Otherwise the collector would run and never receive anything.
func TestStartFailsOnDeniedSubscription(t *testing.T) {
	s := natsserver.Start(t, func(o *server.Options) {
		allowed := &server.SubjectPermission{Allow: []string{"other.>", "_INBOX.>"}}
		o.Users = []*server.User{{Username: "u", Password: "p", Permissions: &server.Permissions{Subscribe: allowed}}}
	})
	ctx, cancel := context.WithTimeout(t.Context(), testutil.Timeout)
	defer cancel()
	_, err := Start(ctx, Config{Dir: t.TempDir(), NATS: natsconn.Config{URL: s.ClientURL(), User: "u", Password: "p"}})
	if !errors.Is(err, nats.ErrPermissionViolation) {
		t.Errorf("start: got %v, want a permission violation", err)
	}
}

// A batch under a custom prefix and without a reply subject is written too.
func TestBatchWithoutReplySubjectIsWritten(t *testing.T) {
	b := startServer(t)
	dir := t.TempDir()
	c := b.start(t, Config{Dir: dir, Prefix: "a.b"})
	p := b.publisher(t, "etl", "w1")
	p.log(2, record.Info, "l", "m")
	batch, payload := p.batch(1, 2)
	b.publish(t, "a.bc.etl.w1", "not ours")
	testutil.Must(t, b.nc.PublishMsg(&nats.Msg{Subject: "a.b.etl.w1", Data: payload, Header: nats.Header{wire.HeaderName: {header(batch)}}}))
	testutil.Must(t, natsclient.Flush(b.nc))
	closeNow(t, c)
	if got := (&rig{t: t, logDir: dir}).read("app.jsonl"); linesOfRun(got, p.id.Run) != p.text(1, 2) || strings.Contains(got, "not ours") {
		t.Errorf("got file:\n%s\nwant records 1 and 2, without \"not ours\"", got)
	}
}

func TestReportRefusedReturnsAfterClose(t *testing.T) {
	c := startServer(t).start(t, Config{Dir: t.TempDir()})
	closeNow(t, c)
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	private.Of(c).ReportRefused(ctx, "127.0.0.1", "malformed request")
	if ctx.Err() != nil {
		t.Error("ReportRefused waited until its context ended")
	}
}
