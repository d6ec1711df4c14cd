package otlp

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/handler/export"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A call is a request as the receiver sees it.
type call struct {
	*http.Request
	body []byte // decompressed
	seqs []int
	at   time.Time
}

// A reply is the receiver's response. The zero value accepts the request.
type reply struct {
	status int // -1 makes the connection fail
	header http.Header
	body   string
}

var down = reply{status: -1}

// A rig is a log, its exporter and a receiver, in virtual time and without a network.
type rig struct {
	t      *testing.T
	dir    string
	text   []byte
	seq    uint64
	cursor layout.Cursor
	first  layout.Cursor // where the first commit began; needed only if cursor was zero at the start
	*export.Exporter

	// Set these only while the exporter is stopped.
	path    string        // of the receiver's URL
	latency time.Duration // of each request
	since   time.Time

	mu      sync.Mutex
	respond func(call) reply
	calls   []call
	stored  map[int]int // how often each seq was accepted
	logged  string      // diagnostics, and reports after "log: "
}

func withRig(t *testing.T, test func(r *rig)) {
	withStoppedRig(t, func(r *rig) {
		r.start()
		defer r.stop()
		test(r)
	})
}

// withStoppedRig runs a test on a log that has never been exported.
func withStoppedRig(t *testing.T, test func(r *rig)) {
	synctest.Test(t, func(t *testing.T) {
		r := &rig{t: t, dir: t.TempDir(), path: "/v1/logs", stored: map[int]int{}}
		r.respondAlways(reply{})
		test(r)
	})
}

func (r *rig) start() {
	r.Exporter = export.Start(export.Config{
		Sink:     NewSink(export.Endpoint{URL: "http://receiver.test" + r.path, Header: http.Header{"Dd-Api-Key": {"s3cret"}}, Transport: r}),
		Protocol: "OTLP", Dir: r.dir, File: "app.jsonl", StatePath: r.statePath(), Since: r.since,
		ReportLoss:  func(msg string, fields ...any) { fmt.Fprintln(r, "log:", msg, fields[2:]) },
		Diagnostics: slog.New(slog.NewTextHandler(r, nil)),
	}, r.cursor)
	advanceTime(0)
}

func (r *rig) statePath() string { return filepath.Join(r.dir, "state") }

func (r *rig) stop() { r.Close(context.Background()) }

// runJob commits, and then starts and closes the exporter as a short job does. It returns how long that took.
func (r *rig) runJob() time.Duration {
	r.commit()
	began := time.Now()
	r.start()
	r.stop()
	return time.Since(began)
}

// kill simulates a crash: it stops the exporter and reverts the state that Close saved.
func (r *rig) kill() {
	saved, _ := os.ReadFile(r.statePath())
	r.respondAlways(down)
	r.stop()
	r.writeFile("state", saved)
	r.respondAlways(reply{})
}

func (r *rig) writeFile(name string, text []byte) {
	testutil.Must(r.t, os.WriteFile(filepath.Join(r.dir, name), text, 0o600))
}

// write commits n records.
func (r *rig) write(n int, msg string) {
	r.stage("w1", time.Now(), n, msg)
	r.commit()
}

// stage adds n records of a worker, with the given time, to the next commit.
func (r *rig) stage(worker string, at time.Time, n int, msg string) {
	line := encode.GetLine()
	defer line.Free()
	line.Start(at, record.Info, "load", msg)
	body := wire.AppendTrailer(bytes.Clone(line.Finish(1<<20)), record.Identity{App: "etl", Worker: worker, Run: "RUN0000001"})
	for range n {
		r.seq++
		r.text = wire.AppendSeqEnd(append(r.text, body...), r.seq)
	}
}

func (r *rig) commit() {
	r.writeFile("app.jsonl", r.text)
	r.cursor = layout.Cursor{Generation: max(1, r.cursor.Generation), Offset: int64(len(r.text))}
	if r.Exporter != nil {
		r.SetCommitted(r.first, r.cursor)
	}
}

// advanceTime advances virtual time by slightly more than d, and waits until the exporter is idle.
func advanceTime(d time.Duration) {
	time.Sleep(d + time.Microsecond)
	synctest.Wait()
}

// respondWith sets how the receiver responds, and returns the calls since it was last called.
func (r *rig) respondWith(answer func(call) reply) (calls []call) {
	r.mu.Lock()
	defer r.mu.Unlock()
	calls, r.calls, r.respond = r.calls, nil, answer
	return calls
}

func (r *rig) respondAlways(a reply) []call { return r.respondWith(func(call) reply { return a }) }

// respondNext makes the receiver send these replies, and accept all later requests.
func (r *rig) respondNext(replies ...reply) []call {
	return r.respondWith(func(call) (a reply) {
		if len(replies) > 0 {
			a, replies = replies[0], replies[1:]
		}
		return a
	})
}

var uid = regexp.MustCompile(`RUN0000001-(\d+)`)

func (r *rig) RoundTrip(q *http.Request) (*http.Response, error) {
	if r.latency > 0 && !backoff.Wait(q.Context(), r.latency) {
		return nil, q.Context().Err()
	}
	c := call{Request: q, at: time.Now()}
	if q.Body != nil {
		z, err := gzip.NewReader(q.Body)
		if err != nil {
			r.t.Error(err)
			return nil, err
		}
		c.body, _ = io.ReadAll(z)
	}
	for _, m := range uid.FindAllSubmatch(c.body, -1) {
		seq, _ := strconv.Atoi(string(m[1]))
		c.seqs = append(c.seqs, seq)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.calls = append(r.calls, c)
	a := r.respond(c)
	switch a.status {
	case down.status:
		return nil, errors.New("connection refused")
	case 0:
		a.status = http.StatusOK
		for _, seq := range c.seqs {
			r.stored[seq]++
		}
	}
	return &http.Response{Request: q, StatusCode: a.status, Header: a.header, Body: io.NopCloser(strings.NewReader(a.body))}, nil
}

func (r *rig) Write(p []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.logged += string(p)
	return len(p), nil
}

func (r *rig) wantLogged(text string) {
	r.t.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	if !strings.Contains(r.logged, text) || strings.Contains(r.logged, "s3cret") {
		r.t.Errorf("want %q and no secret in:\n%s", text, r.logged)
	}
}

// wantStored checks the number of records that have not arrived, and the highest number of times that one has arrived.
func (r *rig) wantStored(missing, maxCopies int) {
	r.t.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	got := 0
	for _, n := range r.stored {
		got = max(got, n)
	}
	if int(r.seq)-len(r.stored) != missing || got != maxCopies {
		r.t.Errorf("%d of %d records, up to %d times; want all but %d, up to %d times\n%s", len(r.stored), r.seq, got, missing, maxCopies, r.logged)
	}
}
