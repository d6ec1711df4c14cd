//go:build unix

package harness

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/checker"
)

// A WorkerSpec describes a worker: a process with one publisher, configured by its environment, and a ledger.
type WorkerSpec struct {
	Ledger     string        // directory for the ledger; "": no ledger
	Records    int           // per goroutine; 0: unlimited until "stop", or none with Serve
	Goroutines int           // 0: 1
	Every      time.Duration // pause of a goroutine after each burst; 0: none
	Burst      int           // records between two pauses; 0: 1
	FrontEnd   string        // one of FrontEnds(); "": native
	Loggers    []string      // round-robin; empty: etl.load
	Levels     []string      // round-robin; empty: info
	Payload    int           // bytes of checker.Payload text in each record
	Serve      bool          // after logging, serve commands until "stop": "log N", "flush", "stats", "latency"
	SkipClose  bool          // exit without calling Close, like a program that forgets to
	CloseWait  time.Duration // how long Close may take; 0: the harness's HangTimeout
}

// A WorkerReport is what a worker prints after it closes its publisher.
type WorkerReport struct {
	Run     string
	Calls   int // log calls that returned
	Logged  uint64
	Dropped uint64
	Acked   uint64
	Close   string          // the error of Close, unless it is only about drops
	Unacked uint64          // set if Close returned an UnackedError
	Latency Latency         // of the log calls
	Stats   json.RawMessage // the complete publisher.Stats
}

// A Worker is a worker's process.
type Worker struct {
	*Process
	Name string
}

// StartWorker starts a worker and waits until it has created its publisher. The environment sets where it publishes; use
// Master.WorkerEnv or PlainEnv.
func StartWorker(t testing.TB, name string, spec WorkerSpec, options ...Option) *Worker {
	t.Helper()
	w := LaunchWorker(t, name, spec, options...)
	w.WaitReady(nil)
	return w
}

// LaunchWorker starts a worker without waiting, so that many can start at once.
func LaunchWorker(t testing.TB, name string, spec WorkerSpec, options ...Option) *Worker {
	t.Helper()
	p := Start(t, applyOptions(Command{Name: name, Role: "worker", Spec: spec}, options))
	return &Worker{Process: p, Name: name}
}

// PlainEnv returns a worker's environment for a server without authentication.
func PlainEnv(url, worker string, more ...string) Option {
	return Env(append([]string{"LOGBRAID_NATS_URL=" + url, "LOGBRAID_APP=etl", "LOGBRAID_WORKER=" + worker}, more...)...)
}

// Restart starts the worker again, as a new run, after it has ended.
func (w *Worker) Restart() {
	w.t.Helper()
	w.Process.Relaunch()
	w.WaitReady(nil)
}

// WaitLogged waits until all of the worker's log calls have returned.
func (w *Worker) WaitLogged() {
	w.t.Helper()
	w.WaitLine("logged")
}

// Report waits for the worker to exit cleanly and returns its report.
func (w *Worker) Report() WorkerReport {
	w.t.Helper()
	var r WorkerReport
	w.decode(w.WaitLine("closed"), &r)
	w.WaitOK()
	return r
}

// Log makes each goroutine log n more records, and waits until the calls have returned. It requires WorkerSpec.Serve.
func (w *Worker) Log(n int) {
	w.t.Helper()
	w.BeginLog(n)
	w.WaitLogged()
}

// BeginLog is Log without the wait.
func (w *Worker) BeginLog(n int) {
	w.t.Helper()
	w.Send(fmt.Sprintf("log %d", n))
}

// Flush waits until everything that was accepted is acknowledged.
func (w *Worker) Flush() {
	w.t.Helper()
	if answer := w.RequestRaw("flush"); answer != "null" {
		w.t.Fatalf("flush of %s: %s", w.Name, answer)
	}
}

// Latency returns the latency of the log calls since the previous call of Latency.
func (w *Worker) Latency() Latency {
	w.t.Helper()
	var l Latency
	w.Request("latency", &l)
	return l
}

// Stats returns the publisher's counters.
func (w *Worker) Stats() publisher.Stats {
	w.t.Helper()
	var s publisher.Stats
	w.Request("stats", &s)
	return s
}

// Finish asks the worker to stop logging and close, and returns its report.
func (w *Worker) Finish() WorkerReport {
	w.t.Helper()
	w.Send("stop")
	return w.Report()
}

func workerMain(r *Role) error {
	var spec WorkerSpec
	if err := r.Spec(&spec); err != nil {
		return err
	}
	pub, err := publisher.FromEnv()
	if err != nil {
		return err
	}
	w, err := newWorkerRole(r, spec, pub)
	if err != nil {
		return err
	}
	r.Ready(pub.Identity())
	if spec.Records > 0 || !spec.Serve {
		if err := w.log(spec.Records); err != nil {
			return err
		}
		if spec.Serve {
			r.Send("logged", w.calls)
		}
	}
	if spec.Serve {
		if err := serve(r, w.handleCommand, func() error { return nil }); err != nil {
			return err
		}
	}
	if err := w.front.finish(); err != nil {
		return fmt.Errorf("finish front end: %w", err)
	}
	if !spec.Serve {
		r.Send("logged", w.calls)
	}
	if spec.SkipClose {
		return nil
	}
	return w.close()
}

// workerRole is the state of a worker, in the child process.
type workerRole struct {
	role   *Role
	spec   WorkerSpec
	pub    *publisher.Publisher
	front  frontEnd
	ledger *checker.Writer

	next []int // number of each goroutine's latest record; a goroutine accesses only its own element

	mu      sync.Mutex
	calls   int
	latency []time.Duration // of the calls since the last "latency" command
	err     error
}

func newWorkerRole(r *Role, spec WorkerSpec, pub *publisher.Publisher) (*workerRole, error) {
	w := &workerRole{role: r, spec: spec, pub: pub}
	w.spec.Goroutines = max(w.spec.Goroutines, 1)
	if len(w.spec.Loggers) == 0 {
		w.spec.Loggers = []string{"etl.load"}
	}
	if len(w.spec.Levels) == 0 {
		w.spec.Levels = []string{"info"}
	}
	var err error
	w.front, err = newFrontEnd(spec.FrontEnd, pub)
	if err != nil {
		return nil, err
	}
	if spec.Ledger != "" {
		id := pub.Identity()
		w.ledger, err = checker.NewWriter(spec.Ledger, id.Worker, id.Run, true)
		if err != nil {
			return nil, err
		}
	}
	return w, nil
}

// handleCommand executes one of the parent's commands.
func (w *workerRole) handleCommand(word, rest string) (any, error) {
	switch word {
	case "log":
		n, err := strconv.Atoi(rest)
		if err != nil || n < 1 {
			return nil, fmt.Errorf("log %q", rest)
		}
		if err := w.log(n); err != nil {
			return nil, err
		}
		w.role.Send("logged", w.calls)
		return n, nil
	case "flush":
		ctx, cancel := context.WithTimeout(context.Background(), HangTimeout)
		defer cancel()
		return nil, w.pub.Flush(ctx)
	case "stats":
		return w.pub.Stats(), nil
	case "latency": // of the calls since the last such command
		w.mu.Lock()
		defer w.mu.Unlock()
		l := summary(w.latency)
		w.latency = nil
		return l, nil
	}
	return nil, fmt.Errorf("unknown command %q", word)
}

// log makes each goroutine log the given number of records, and waits for them. With 0 they log until the parent sends
// "stop".
func (w *workerRole) log(records int) error {
	if w.next == nil {
		w.next = make([]int, w.spec.Goroutines)
	}
	var wg sync.WaitGroup
	for g := range w.spec.Goroutines {
		wg.Go(func() {
			calls, times, err := w.logLoop(g, records)
			w.mu.Lock()
			defer w.mu.Unlock()
			w.calls += calls
			w.latency = append(w.latency, times...)
			w.err = errors.Join(w.err, err)
		})
	}
	wg.Wait()
	return w.err
}

// logLoop is one goroutine's loop. It writes each ledger line after the log call has returned.
func (w *workerRole) logLoop(g, records int) (calls int, times []time.Duration, err error) {
	run := w.pub.Identity().Run
	for records == 0 || calls < records {
		select {
		case <-w.role.Stopped():
			if records == 0 {
				return calls, times, nil
			}
		default:
		}
		w.next[g]++
		n := w.next[g]
		e := checker.Entry{Source: run, Goroutine: g, N: n, Level: w.spec.Levels[n%len(w.spec.Levels)], Logger: w.spec.Loggers[n%len(w.spec.Loggers)]}
		id := e.ID()
		pad := checker.Payload(id, w.spec.Payload)
		begin := time.Now()
		w.front.log(e.Level, e.Logger, id, pad)
		times = append(times, time.Since(begin))
		calls++
		if w.ledger != nil {
			if err := w.ledger.Append(g, n, e.Level, e.Logger); err != nil {
				return calls, times, fmt.Errorf("write ledger: %w", err)
			}
		}
		if w.spec.Every > 0 && calls%max(w.spec.Burst, 1) == 0 {
			time.Sleep(w.spec.Every)
		}
	}
	return calls, times, nil
}

func (w *workerRole) close() error {
	wait := w.spec.CloseWait
	if wait == 0 {
		wait = HangTimeout
	}
	ctx, cancel := context.WithTimeout(context.Background(), wait)
	defer cancel()
	report := WorkerReport{Run: w.pub.Identity().Run, Calls: w.calls, Latency: summary(w.latency)}
	if err := w.pub.Close(ctx); err != nil {
		report.Close = err.Error()
		var unacked *publisher.UnackedError
		if errors.As(err, &unacked) {
			report.Unacked = unacked.Records
			if unacked.Records+unacked.Rejected+unacked.Lost == 0 {
				report.Close = "" // tests check report.Dropped
			}
		}
	}
	stats := w.pub.Stats()
	report.Logged, report.Dropped, report.Acked = stats.Logged, stats.Dropped, stats.Acked
	report.Stats, _ = json.Marshal(stats)
	if w.ledger != nil && report.Close == "" {
		if err := w.ledger.End(report.Logged, report.Dropped); err != nil {
			return fmt.Errorf("end ledger: %w", err)
		}
	}
	w.role.Send("closed", report)
	return nil
}
