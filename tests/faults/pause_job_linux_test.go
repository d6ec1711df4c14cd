package faults

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The ways to start a job; see pause_programs_test.go.
const (
	goMaster   = "Go master"
	runCommand = "logbraid run"
	pythonJob  = "Python"
)

// A pausableJob is a running job whose processes a test stops and continues.
type pausableJob struct {
	*harness.Process
	t       *testing.T
	entry   string
	dir     string
	stopped []int // in the order in which they were stopped
}

// startPausableJob starts a job with closed gates, small buffers, and the given value for each timeout that has a setting.
func startPausableJob(t *testing.T, entry string, timeout time.Duration, env ...string) *pausableJob {
	t.Helper()
	j := &pausableJob{t: t, entry: entry, dir: t.TempDir()}
	self := testutil.Value(os.Executable())
	env = append(env, "LOGBRAID_BLOCK_TIMEOUT="+timeout.String(), "LOGBRAID_CLOSE_TIMEOUT="+timeout.String(),
		"LOGBRAID_BUFFER=256KiB", "LOGBRAID_FSYNC=never", "GORACE=atexit_sleep_ms=0 halt_on_error=1")
	args := []string{self, "paused-master"}
	switch entry {
	case runCommand:
		args = []string{harness.Program(t, "logbraid"), "run", "-n", "2", "--dir", "logs", "--", self, "paused-worker"}
	case pythonJob:
		env = append(env, pythonEnv(t)...)
		script := testutil.WriteFile(t, filepath.Join(j.dir, "job.py"), pausedScript)
		args = []string{"python3", script, strconv.Itoa(floodRows), strconv.Itoa(lastRows), strconv.Itoa(rowBytes)}
	}
	j.Process = harness.Start(t, harness.Command{Name: entry, Args: args, Env: env, Dir: j.dir})
	return j
}

func (j *pausableJob) open(gates ...string) {
	for _, gate := range gates {
		testutil.WriteFile(j.t, filepath.Join(j.dir, gate), "")
	}
}

func (j *pausableJob) hasMark(name string) bool {
	_, err := os.Stat(filepath.Join(j.dir, name))
	return err == nil
}

// awaitMark returns the PID of the process that has left the mark.
func (j *pausableJob) awaitMark(name string) int {
	j.t.Helper()
	harness.Until(j.t, "the mark "+name, func() bool { return j.hasMark(name) })
	return testutil.Value(strconv.Atoi(testutil.ReadFile(j.t, filepath.Join(j.dir, name))))
}

func (j *pausableJob) awaitWorkers(mark string) {
	j.t.Helper()
	j.awaitMark("w1." + mark)
	j.awaitMark("w2." + mark)
}

// A jobProcess is what /proc has on a process.
type jobProcess struct {
	pid, parent, session int
	name, state          string
}

func readProcess(pid int) (p jobProcess, exists bool) {
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	begin, end := bytes.IndexByte(stat, '('), bytes.LastIndexByte(stat, ')')
	if begin < 0 || end < 0 {
		return p, false
	}
	p = jobProcess{pid: pid, name: string(stat[begin+1 : end])}
	_, err := fmt.Sscan(string(stat[end+1:]), &p.state, &p.parent, new(int), &p.session)
	return p, err == nil && p.state != "Z"
}

// processes returns the job's processes, parents first. Python's master is no descendant of the script, but has its directory.
func (j *pausableJob) processes() (job []jobProcess) {
	children := map[int][]jobProcess{}
	for _, entry := range testutil.Value(os.ReadDir("/proc")) {
		pid, _ := strconv.Atoi(entry.Name())
		switch p, exists := readProcess(pid); {
		case !exists:
		case j.isFirst(p) || j.isMaster(p):
			job = append(job, p)
		default:
			children[p.parent] = append(children[p.parent], p)
		}
	}
	for i := 0; i < len(job); i++ {
		job = append(job, children[job[i].pid]...)
	}
	return job
}

func (j *pausableJob) isFirst(p jobProcess) bool { return p.pid == j.Pid() && !j.Exited() }

// isMaster reports whether p runs the collector.
func (j *pausableJob) isMaster(p jobProcess) bool {
	if j.entry != pythonJob {
		return j.isFirst(p)
	}
	if !strings.HasPrefix(p.name, "logbraid") { // it renames itself
		return false
	}
	cwd, err := os.Stat(fmt.Sprintf("/proc/%d/cwd", p.pid))
	return err == nil && os.SameFile(cwd, testutil.Value(os.Stat(j.dir)))
}

// stop stops the chosen processes, including those that they were just starting.
func (j *pausableJob) stop(chosen func(jobProcess) bool) {
	j.t.Helper()
	quietScans := 0
	harness.Until(j.t, "the processes to stop", func() bool {
		quietScans++
		for _, p := range j.processes() {
			switch {
			case !chosen(p):
			case !slices.Contains(j.stopped, p.pid):
				_ = syscall.Kill(p.pid, syscall.SIGSTOP) // it may have just exited
				j.stopped = append(j.stopped, p.pid)
				quietScans = 0
			case p.state != "T" && p.state != "D": // a parent stays in D until its child of vfork calls exec
				quietScans = 0
			}
		}
		return quietScans == 2 // the first may have missed a child of a process that it found stopped
	})
}

// resume continues the processes that stop has stopped, the first one last, after lead.
func (j *pausableJob) resume(lead time.Duration) {
	for i, pid := range slices.Backward(j.stopped) {
		if i == 0 {
			time.Sleep(lead)
		}
		_ = syscall.Kill(pid, syscall.SIGCONT)
	}
	j.stopped = nil
}

func (j *pausableJob) resumeOne(pid int) {
	_ = syscall.Kill(pid, syscall.SIGCONT)
	j.stopped = slices.DeleteFunc(j.stopped, func(stopped int) bool { return stopped == pid })
}

// A jobOutcome is what a user finds after a job.
type jobOutcome struct {
	ExitCode    int
	CloseFailed bool // of a worker
	Verdict     string
	Rows        int      // written
	Dropped     int      // as the log reports
	Missing     int      // dropped or not
	Disordered  int      // rows that are repeated or out of order
	Records     []string // the others, sorted: printed lines, errors, endings and warnings
}

// waitAll opens all gates, and returns the exit code once the master has ended too.
func (j *pausableJob) waitAll() int {
	j.t.Helper()
	j.open("flood", "close", "end")
	code := j.Wait()
	harness.Until(j.t, "the master to end", func() bool { return len(j.processes()) == 0 })
	return code
}

// finish calls waitAll, and reads the log.
func (j *pausableJob) finish() (o jobOutcome) {
	j.t.Helper()
	o.ExitCode = j.waitAll()
	o.CloseFailed = j.hasMark("close-failed")
	logs := filepath.Join(j.dir, "logs")
	next := map[string]int{}
	for line := range strings.Lines(testutil.ReadFile(j.t, filepath.Join(logs, "app.jsonl"))) {
		var r struct {
			Level, Msg, Worker, Who, Signal string
			N                               int
			ExitStatus                      int `json:"exit_status"`
		}
		testutil.Must(j.t, json.Unmarshal([]byte(line), &r))
		if r.Msg != "row" {
			o.Records = append(o.Records, fmt.Sprintf("%s %s: %s (%d%s)", r.Worker, r.Level, r.Msg, r.ExitStatus, r.Signal))
			continue
		}
		o.Rows++
		if r.N < next[r.Who] {
			o.Disordered++
		}
		next[r.Who] = r.N + 1
	}
	slices.Sort(o.Records)
	verified, _ := exec.Command(harness.Program(j.t, "logbraid"), "verify", "--json", logs).Output() // the report has the verdict
	var report struct {
		Verdict struct {
			State   string
			Missing int
		}
		Dropped int
	}
	testutil.Must(j.t, json.Unmarshal(verified, &report))
	o.Verdict = report.Verdict.State
	o.Dropped = report.Dropped
	o.Missing = report.Verdict.Missing
	return o
}

// pausedScript is the job in Python. It takes floodRows, lastRows and rowBytes as arguments.
const pausedScript = `
import logging, multiprocessing, os, sys, time
import logbraid

flood_rows, last_rows, row_bytes = map(int, sys.argv[1:])

def leave_mark(name):
    with open(name + ".new", "w") as f:
        f.write(str(os.getpid()))
    os.rename(name + ".new", name)

def await_file(name):
    while not os.path.exists(name):
        time.sleep(0.005)

def worker(name):
    def log_rows(start, end):
        for n in range(start, end):
            logging.info("row", extra={"who": name, "n": n, "text": "x" * row_bytes})

    leave_mark(name + ".started")
    log_rows(0, 1)
    leave_mark(name + ".at-flood")
    await_file("flood")
    leave_mark(name + ".in-flood")
    log_rows(1, flood_rows)
    leave_mark(name + ".at-close")
    await_file("close")
    log_rows(flood_rows, flood_rows + last_rows)
    leave_mark(name + ".in-close")
    if name == "w2":
        raise ValueError("a bad row")

logbraid.setup_logging(dir="logs")
workers = [multiprocessing.get_context("fork").Process(target=worker, args=(name,)) for name in ("w1", "w2")]
for w in workers:
    w.start()
for w in workers:
    w.join()
logging.info("exit codes: %s", [w.exitcode for w in workers])
`
