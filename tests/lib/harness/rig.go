//go:build unix

package harness

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/tests/lib/checker"
)

// A Rig is a test fixture: one log directory and the processes around it. Its collector either uses a separate NATS server
// (External) or is a master with a built-in one (Embedded).
type Rig struct {
	T         testing.TB
	Dir       string // the log directory
	Logs      []checker.Destination
	Ledgers   string // directory of the workers' ledgers
	Buffers   string // directory of buffer files; workers without a master use it only if given LOGBRAID_BUFFER_DIR
	Collector *Collector
	Master    *Master // nil for External
	Server    *Server // nil for Embedded
	Proxy     *Proxy  // between the workers and the server

	reports []WorkerReport
}

// External starts a NATS server and a collector, which connects to spec.URL instead if that is set. If the spec has no
// handlers, the collector writes everything as JSON and as text.
func External(t testing.TB, spec CollectorSpec, options ...Option) *Rig {
	t.Helper()
	server := ServerSpec{}
	if spec.Delivery == "stream" {
		server.Store = t.TempDir()
	}
	return ExternalWithServer(StartServer(t, server), spec, options...)
}

// ExternalWithServer is External with an existing NATS server.
func ExternalWithServer(server *Server, spec CollectorSpec, options ...Option) *Rig {
	t := server.t
	t.Helper()
	r := newRig(t, &spec.Dir, &spec.Handlers)
	r.Server, r.Proxy, r.Buffers = server, StartProxy(t, server.Addr()), t.TempDir()
	if spec.URL == "" {
		spec.URL = server.URL
	}
	r.Collector = StartCollector(t, spec, options...)
	return r
}

// Embedded starts a master.
func Embedded(t testing.TB, spec MasterSpec, options ...Option) *Rig {
	t.Helper()
	r := newRig(t, &spec.Dir, &spec.Handlers)
	r.Buffers = filepath.Join(spec.Dir, ".logbraid", "buffer")
	r.Master = StartMaster(t, spec, options...)
	r.Collector = r.Master.Collector
	return r
}

func newRig(t testing.TB, dir *string, handlers *[]string) *Rig {
	t.Helper()
	if *dir == "" {
		*dir = t.TempDir()
	}
	usual, logs := Logs(*dir)
	if *handlers == nil {
		*handlers = usual
	}
	return &Rig{T: t, Dir: *dir, Logs: logs, Ledgers: t.TempDir()}
}

// Logs returns the handlers and destinations that most tests use: one file with everything as JSON, and one as text.
func Logs(dir string) (handlers []string, destinations []checker.Destination) {
	json, text := filepath.Join(dir, "app.jsonl"), filepath.Join(dir, "app.log")
	return []string{"json://" + json, "file://" + text},
		[]checker.Destination{{Path: json}, {Path: text, Format: checker.Text}}
}

// SteadyLoad logs in paced bursts, so that logging is still in progress during a fault of a few hundred milliseconds.
var SteadyLoad = WorkerSpec{Burst: 20, Every: time.Millisecond, Payload: 60}

// Worker starts a worker that writes a ledger and serves commands.
func (r *Rig) Worker(name string, spec WorkerSpec, more ...string) *Worker {
	r.T.Helper()
	spec.Ledger, spec.Serve = r.Ledgers, true
	return StartWorker(r.T, name, spec, r.Env(name, more...))
}

// Env returns a worker's environment. Every record must arrive, so log calls block instead of dropping, unless more
// overrides that.
func (r *Rig) Env(name string, more ...string) Option {
	r.T.Helper()
	more = append([]string{"LOGBRAID_OVERFLOW=block", "LOGBRAID_BLOCK_TIMEOUT=10m"}, more...)
	if r.Master != nil {
		return r.Master.WorkerEnv(name, more...)
	}
	return PlainEnv(r.Proxy.URL(), name, more...)
}

// WaitWritten waits until everything that the workers have logged is in the files. A flush is not enough: in stream delivery it
// waits only for the stream.
func (r *Rig) WaitWritten(workers ...*Worker) {
	r.T.Helper()
	for _, w := range workers {
		w.Flush()
	}
	r.Collector.CatchUp()
}

// WaitDrained waits until the buffer files of killed workers are written to the log. A master drains them automatically.
func (r *Rig) WaitDrained() {
	r.T.Helper()
	Until(r.T, "the buffers of killed workers to be drained", func() bool { return len(r.BufferFiles()) == 0 })
	r.Collector.CatchUp()
}

// BufferFiles returns the buffer files that exist.
func (r *Rig) BufferFiles() []string {
	r.T.Helper()
	files, err := filepath.Glob(filepath.Join(r.Buffers, "*.ring"))
	if err != nil {
		r.T.Fatal(err)
	}
	return files
}

// LedgerBytes returns the total size of the ledgers, which grows by about twenty bytes with each log call that returns.
func (r *Rig) LedgerBytes() (total int64) {
	r.T.Helper()
	entries, err := os.ReadDir(r.Ledgers)
	if err != nil {
		r.T.Fatal(err)
	}
	for _, e := range entries {
		if info, err := e.Info(); err == nil {
			total += info.Size()
		}
	}
	return total
}

// Finish stops workers and checks that they dropped nothing and that Close delivered everything.
func (r *Rig) Finish(workers ...*Worker) []WorkerReport {
	r.T.Helper()
	for _, w := range workers {
		w.Send("stop")
	}
	for _, w := range workers {
		report := w.Report()
		delivered := report.Dropped == 0 && report.Acked == report.Logged && report.Logged == uint64(report.Calls)
		if report.Close != "" || !delivered {
			r.T.Errorf("%s: Close %q, %d calls, logged %d, acked %d, dropped %d", w.Name, report.Close, report.Calls, report.Logged, report.Acked, report.Dropped)
		}
		r.reports = append(r.reports, report)
	}
	return r.reports
}

// Check stops the collector and runs the checker on its files, which must have every record once and in order. The
// collector's counters must agree.
func (r *Rig) Check() collector.Stats {
	r.T.Helper()
	stats := r.stop()
	Check(r.T, r.Ledgers, r.Logs...)
	if stats.Logged != stats.Written || stats.Lost != 0 || stats.Dropped != 0 {
		r.T.Errorf("the collector counts logged %d, written %d, dropped %d, lost %d", stats.Logged, stats.Written, stats.Dropped, stats.Lost)
	}
	written := map[string]uint64{}
	for _, run := range stats.Runs {
		written[run.Run] = run.Written
	}
	for _, report := range r.reports {
		if written[report.Run] != report.Logged {
			r.T.Errorf("run %s logged %d; the collector counts %d written", report.Run, report.Logged, written[report.Run])
		}
	}
	return stats
}

// CheckLossIsReported is Check for faults that destroy data which no setting promised to keep. The log must report exactly the
// missing records as lost, and the collector's counters must agree.
func (r *Rig) CheckLossIsReported() collector.Stats {
	r.T.Helper()
	stats := r.stop()
	json, text := r.Logs[0], r.Logs[1]
	json.AllowReportedLoss = true // the checker then requires logged = written + dropped + lost for each run
	report := Check(r.T, r.Ledgers, json)[0]
	if stats.Lost != report.ReportedLost || stats.Logged != stats.Written+stats.Lost || stats.Dropped != 0 {
		r.T.Errorf("the collector counts logged %d, written %d, dropped %d, lost %d; the log tells of %d", stats.Logged, stats.Written, stats.Dropped, stats.Lost, report.ReportedLost)
	}
	if n := uint64(CheckExcept(r.T, r.Ledgers, text, checker.Lost)); n > stats.Lost {
		r.T.Errorf("the text lacks %d records, %d are lost", n, stats.Lost)
	}
	return stats
}

func (r *Rig) stop() collector.Stats {
	r.T.Helper()
	r.Collector.CatchUp()
	stats := r.Collector.Stats()
	r.Collector.Stop()
	return stats
}

// Lines returns the lines of the JSON log that contain text.
func (r *Rig) Lines(text string) []string {
	r.T.Helper()
	b, err := os.ReadFile(r.Logs[0].Path)
	if err != nil {
		r.T.Fatal(err)
	}
	lines := slices.Collect(strings.Lines(string(b)))
	return slices.DeleteFunc(lines, func(line string) bool { return !strings.Contains(line, text) })
}

// Check compares each destination with the ledgers. Any problem fails the test.
func Check(t testing.TB, ledgers string, destinations ...checker.Destination) []*checker.Report {
	t.Helper()
	var reports []*checker.Report
	for _, d := range destinations {
		report := runChecker(t, ledgers, d)
		if err := report.Err(); err != nil {
			t.Errorf("%v", err)
		}
		reports = append(reports, report)
	}
	return reports
}

// CheckExcept is Check, but tolerates the given kinds of problem, for faults that logbraid cannot prevent. It returns the
// number of tolerated problems.
func CheckExcept(t testing.TB, ledgers string, d checker.Destination, kinds ...checker.Kind) (n int) {
	t.Helper()
	report := runChecker(t, ledgers, d)
	for kind, count := range report.Counts {
		if slices.Contains(kinds, kind) {
			n += count
		} else {
			t.Errorf("%d %s: %v", count, kind, report.Err())
		}
	}
	return n
}

func runChecker(t testing.TB, ledgers string, d checker.Destination) *checker.Report {
	t.Helper()
	accepted, err := checker.ReadLedgers(ledgers)
	if err != nil {
		t.Fatalf("read ledgers: %v", err)
	}
	report, err := checker.Check(accepted, d)
	if err != nil {
		t.Fatalf("check %s: %v", d.Path, err)
	}
	t.Logf("%d accepted from %d sources; %v", accepted.Records(), accepted.Sources(), report)
	CrossCheck(t, d, report)
	return report
}
