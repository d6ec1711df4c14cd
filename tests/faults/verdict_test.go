//go:build unix

package faults

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A verdictRig runs the real "collector run", and queries its verdict through every interface that a user has.
type verdictRig struct {
	t         *testing.T
	server    *harness.Server
	collector *harness.Process
	dir, http string
}

func newVerdictRig(t *testing.T, delivery, config string) *verdictRig {
	r := &verdictRig{t: t, dir: filepath.Join(t.TempDir(), "logs"), http: fmt.Sprint("127.0.0.1:", freeport.Get(t))}
	r.server = harness.StartServer(t, harness.ServerSpec{Store: t.TempDir(), Config: config})
	r.start(delivery)
	return r
}

func (r *verdictRig) start(delivery string) {
	r.collector = harness.Start(r.t, harness.Command{Args: []string{
		harness.Program(r.t, "collector"), "run", "--dir", r.dir, "--http", r.http, "--nats-url", r.server.URL, "--delivery", delivery,
	}})
	r.await("the start", func(s status.Report) bool { return s.Health() == nil })
}

func (r *verdictRig) await(what string, cond func(status.Report) bool) (s status.Report) {
	r.t.Helper()
	harness.Until(r.t, what, func() bool {
		var err error
		s, err = status.Target{Address: r.http}.Stats(r.t.Context())
		return err == nil && cond(s)
	})
	return s
}

func (r *verdictRig) awaitWritten(n uint64) {
	r.t.Helper()
	r.await(fmt.Sprint(n, " records"), func(s status.Report) bool { return s.Written == n })
}

// worker logs some records. It closes with a context that has ended, so LOGBRAID_CLOSE_TIMEOUT applies.
func (r *verdictRig) worker(url, name string, records int, env ...string) *harness.Worker {
	env = append([]string{"LOGBRAID_CLOSE_TIMEOUT=2m"}, env...)
	w := harness.StartWorker(r.t, name, harness.WorkerSpec{Serve: true, CloseWait: -1, Ledger: r.t.TempDir()}, harness.PlainEnv(url, name, env...))
	w.Log(records)
	return w
}

func (r *verdictRig) command(args ...string) (output string, exit int) {
	p := harness.Start(r.t, harness.Command{Args: append([]string{harness.Program(r.t, "collector")}, args...)})
	exit = p.Wait()
	return p.Output(), exit
}

func (r *verdictRig) records(msg string) int {
	text, _ := os.ReadFile(filepath.Join(r.dir, "app.jsonl"))
	return bytes.Count(text, []byte(`"msg":"`+msg+`"`))
}

// expectFinding waits for a finding, and expects the same verdict from stats, the metrics, and the headline of the status page and
// top.
func (r *verdictRig) expectFinding(cause verdict.Cause, count uint64) {
	r.t.Helper()
	s := r.await(string(cause), func(s status.Report) bool { return s.Verdict.Count(cause) >= count })
	state := string(s.Verdict.State)
	if text, ok := s.Headline(); ok || !strings.Contains(text, state) {
		r.t.Errorf("headline: %s", text)
	}
	if out, _ := r.command("stats", "--http", r.http); !strings.Contains(out, "verdict: "+state) {
		r.t.Errorf("stats:\n%s", out)
	}
	answer, err := http.Get("http://" + r.http + "/metrics")
	testutil.Must(r.t, err)
	defer answer.Body.Close()
	if metrics, _ := io.ReadAll(answer.Body); !strings.Contains(string(metrics), `logbraid_verdict{state="`+state+`"} 1`) {
		r.t.Errorf("metrics:\n%s", metrics)
	}
}

// expectExitCode stops the collector, and expects the same exit code from it and from verify.
func (r *verdictRig) expectExitCode(want int) {
	r.t.Helper()
	r.collector.Signal(syscall.SIGTERM)
	if exit := r.collector.Wait(); exit != want {
		r.t.Errorf("collector run exits with %d, want %d", exit, want)
	}
	if out, exit := r.command("verify", r.dir); exit != want {
		r.t.Errorf("verify exits with %d, want %d:\n%.2000s", exit, want, out)
	}
}

// The purged worker started and ended while the collector was down, so no seq ever shows a gap.
func TestVerdictStreamPurged(t *testing.T) {
	t.Parallel()
	r := newVerdictRig(t, "stream", "")
	r.worker(r.server.URL, "w1", 200).Finish()
	r.await("the run's end", func(s status.Report) bool { return s.Written == 200 && s.Active == 0 })
	r.expectExitCode(0)
	r.worker(r.server.URL, "w2", 1200).Finish()
	if out, _ := r.command("verify", r.dir); !strings.Contains(out, "may wait in the stream LOGS") {
		t.Errorf("verify:\n%s", out)
	}
	if _, err := r.server.Connect().Request("$JS.API.STREAM.PURGE.LOGS", nil, harness.HangTimeout); err != nil {
		t.Fatal(err)
	}
	r.collector.Relaunch()
	r.expectFinding(verdict.StreamGap, 1)
	r.expectExitCode(3)
}

// No message follows the destroyed ones, and the first message of the stream may stay.
func TestVerdictLastStreamMessagesDestroyed(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	const ofOneWorker = `{"filter":"logs.etl.w2"}`
	for name, c := range map[string]struct{ api, request, delivery string }{
		"subject purged":              {"PURGE", ofOneWorker, "stream"},
		"subject purged, then direct": {"PURGE", ofOneWorker, "direct"},
		"purged, then direct":         {"PURGE", "", "direct"},
		"deleted, then direct":        {"DELETE", "", "direct"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newVerdictRig(t, "stream", "")
			r.worker(r.server.URL, "w1", 1).Finish()
			r.await("the run's end", func(s status.Report) bool { return s.Written == 1 && s.Active == 0 })
			r.expectExitCode(0)
			r.worker(r.server.URL, "w2", 10).Finish()
			r.requestJetStream(c.api, c.request)
			r.start(c.delivery)
			r.expectFinding(verdict.StreamGap, 1)
			r.expectExitCode(3)
		})
	}
}

func TestVerdictDrainedStreamDeleted(t *testing.T) {
	t.Parallel()
	r := newVerdictRig(t, "stream", "")
	r.expectExitCode(0)
	r.worker(r.server.URL, "w1", 10).Finish()
	r.start("direct")
	r.await("the run's end", func(s status.Report) bool { return s.Written == 10 && s.Active == 0 })
	r.expectExitCode(0)
	r.requestJetStream("DELETE", "")
	r.start("direct")
	r.expectExitCode(0)
}

func (r *verdictRig) requestJetStream(api, request string) {
	if _, err := r.server.Connect().Request("$JS.API.STREAM."+api+".LOGS", []byte(request), harness.HangTimeout); err != nil {
		r.t.Fatal(err)
	}
}

// Workers may outlive a collector, so open runs do not make it fail. It does report them, since it has not seen them end.
func TestVerdictReportsOpenRuns(t *testing.T) {
	t.Parallel()
	r := newVerdictRig(t, "direct", "")
	w := r.worker(r.server.URL, "w1", 1)
	r.awaitWritten(1)
	w.Kill()
	r.collector.Signal(syscall.SIGTERM)
	if exit, out := r.collector.Wait(), r.collector.Output(); exit != 0 || !strings.Contains(out, "complete so far; runs still open: 1") {
		t.Errorf("exit %d:\n%s", exit, out)
	}
}

func TestVerdictDirectoryRemoved(t *testing.T) {
	t.Parallel()
	r := newVerdictRig(t, "direct", "")
	w := r.worker(r.server.URL, "w1", 100)
	w.Flush()
	r.collector.Pause()
	testutil.Must(t, os.RemoveAll(r.dir))
	r.collector.Continue()
	w.Log(100)
	w.Finish()
	r.expectFinding(verdict.Damaged, 1)
	harness.Until(t, "the control socket in the new directory", func() bool {
		_, err := status.Target{Dir: r.dir}.Stats(t.Context())
		return err == nil
	})
	r.expectExitCode(3)
}

func TestVerdictWhenServerRemapsSubject(t *testing.T) {
	harness.EachDelivery(t, func(t *testing.T, delivery string) {
		r, buffers := newVerdictRig(t, delivery, `mappings { "logs.etl.w1": "logs.etl.other" }`), t.TempDir()
		w := r.worker(r.server.URL, "w1", 10, "LOGBRAID_BUFFER_DIR="+buffers, "LOGBRAID_CLOSE_TIMEOUT=1s")
		r.expectFinding(verdict.Rejected, 1)
		if out, exit := r.command("healthcheck", "--dir", r.dir); exit != 1 || !strings.Contains(out, "logs.etl.other") {
			t.Errorf("healthcheck exits with %d: %s", exit, out)
		}
		report := w.Finish()
		if delivery == "stream" { // JetStream has acknowledged them
			r.expectFinding(verdict.Rejected, 10)
		} else if kept, _ := filepath.Glob(filepath.Join(buffers, "*.ring")); len(kept) != 1 || report.Dropped != 0 || !strings.Contains(report.Close, "identity of its run") {
			t.Errorf("buffers %v, %+v", kept, report)
		}
		r.expectExitCode(3)
		if n := r.records(wire.MsgRejected); n != 1 {
			t.Errorf("%d records about the rejection", n)
		}
	})
}

func TestVerdictManyRunsOfOneWorker(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	r := newVerdictRig(t, "direct", "")
	nc := r.server.Connect()
	run := func(seq uint64) {
		id := record.Identity{App: "etl", Worker: "cron", Run: wire.NewRunID()}
		line := wire.AppendSeqEnd(wire.AppendTrailer([]byte(`{"time":"2026-11-21T10:00:00.000000000Z","level":"info","logger":"","msg":"ran"`), id), seq)
		send := func(b wire.Batch, payload []byte) {
			b.Run, b.Last, b.CRC = id.Run, seq, wire.Checksum(payload)
			testutil.Must(t, nc.PublishMsg(&nats.Msg{Subject: "logs.etl.cron", Data: payload, Header: nats.Header{wire.HeaderName: {string(b.AppendHeader(nil))}}}))
		}
		send(wire.Batch{First: seq, Oldest: seq, Count: 1}, line)
		send(wire.Batch{First: seq + 1, End: true}, nil)
	}
	for range 4301 {
		run(1)
	}
	r.await("all runs", func(s status.Report) bool { return s.Written == 4301 && s.Active == 0 })
	r.expectExitCode(0)
	r.collector.Relaunch()
	r.awaitWritten(4301)
	run(11)
	r.expectFinding(verdict.Lost, 10)
	r.awaitWritten(4302)
	r.expectExitCode(3)
}

func TestStatsOfTwoDirectories(t *testing.T) {
	t.Parallel()
	a, b := newVerdictRig(t, "direct", ""), newVerdictRig(t, "direct", "")
	a.worker(a.server.URL, "w1", 3).Finish()
	b.worker(b.server.URL, "w2", 4).Finish()
	if out, exit := a.command("stats", "--dir", a.dir, "--dir", b.dir); exit != 0 || !strings.Contains(strings.Join(strings.Fields(out), " "), "7 7 0 0 total") {
		t.Errorf("stats exits with %d:\n%s", exit, out)
	}
	a.expectExitCode(0)
	if out, exit := a.command("healthcheck", "--dir", a.dir, "--dir", b.dir); exit != 1 {
		t.Errorf("healthcheck exits with %d:\n%s", exit, out)
	}
}
