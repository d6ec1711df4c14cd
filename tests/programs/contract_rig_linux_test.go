//go:build integration

package programs

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/tests/lib/harness"
)

// A cell is one promise at one entry point.
type cell struct {
	*job
	entry
	dirOwner *harness.Process // has the directory, unless that is the entry point's own

	launchPrefix []string // a command that runs a direct Go worker
}

func newCell(t *testing.T, e entry) *cell {
	c := &cell{job: newScript(t), entry: e}
	c.env = append(c.env, "XDG_STATE_HOME="+c.path("state"))
	return c
}

// forSubtest is the cell in a subtest.
func (c *cell) forSubtest(t *testing.T) *cell {
	return &cell{job: &job{t, c.dir, c.env}, entry: c.entry, dirOwner: c.dirOwner}
}

// prepare starts what the entry point needs around it.
func (c *cell) prepare() {
	switch c.location {
	case sharedLog:
		c.dirOwner = c.printer("leader")
		c.jobID("leader")
		if !c.wrapped() { // a wrapper always shares
			c.env = append(c.env, "LOGBRAID_SHARE=true")
		}
	case remoteLog:
		c.env = append(c.env, "LOGBRAID_NATS_URL="+harness.StartServer(c.T, harness.ServerSpec{}).URL)
		c.dirOwner = c.startCollector()
	}
}

func (c *cell) startCollector() *harness.Process {
	p := c.program(c.logbraid("collect")...)
	harness.Until(c.T, "the collector", func() bool { return strings.Contains(p.Stderr(), "collecting") })
	return p
}

// A source is one program in each language.
type source struct {
	shell, python string
	program       string // instead of a shell
	golang        string // the spec of loneWorkerRole
}

// command returns what starts a program through the entry point, under an app of its own.
func (c *cell) command(app string, s source) harness.Command {
	start := harness.Command{Dir: c.dir, Env: append(slices.Clip(c.env), "LOGBRAID_APP="+app)}
	args := []string{"sh", "-c", s.shell}
	if s.program != "" {
		args = []string{s.program}
	}
	switch c.launcher {
	case "run", "exec":
		start.Args = append(c.logbraid(c.launcher, "--"), args...)
	case "embedded":
		start.Args = append([]string{harness.Program(c.T, "embedded"), "--"}, args...)
	case "go", "wrapped go":
		start = c.master(start, "go master", args)
	case "main", "wrapped main":
		start = c.master(start, "go main", args)
	case "worker":
		start.Role = "go worker" // it always obeys
		start.Env = append([]string{"LOGBRAID_BUFFER_DIR=" + c.path("state")}, start.Env...)
	case loneWorker:
		start.Role, start.Spec = "lone worker", s.golang
		start.Env = append([]string{"LOGBRAID_BUFFER_DIR=" + c.path("state")}, start.Env...)
	case "publisher.Main", "publisher.FromEnv", "publisher.New":
		start.Role, start.Spec, start.Args = "direct worker", c.launcher, c.launchPrefix
	case "python":
		setup := `import logbraid, os, sys; logbraid.setup_logging(dir="logs")`
		if c.location == remoteLog {
			setup = strings.Replace(setup, `dir="logs"`, "", 1)
		}
		start.Args = []string{c.python("sys"), "-c", setup + "\n" + s.python}
	}
	return start
}

// master makes start run a Go master.
func (c *cell) master(start harness.Command, role string, spec any) harness.Command {
	start.Role, start.Spec = role, spec
	if c.wrapped() && c.location == remoteLog {
		start.Args = c.logbraid("run", "--")
	} else if c.wrapped() {
		start.Args = c.logbraid("run", "--dir", "logs", "--")
	}
	return start
}

// expectOrphan keeps a Go master from waiting for a wrapper that the test kills.
func (c *cell) expectOrphan() {
	if c.wrapped() {
		c.env = append(slices.Clip(c.env), "LOGBRAID_CLOSE_TIMEOUT=100ms")
	}
}

func (e entry) wrapped() bool { return strings.HasPrefix(e.launcher, "wrapped ") }

func (e entry) goMaster() bool { return e.launcher == "go" || e.launcher == "main" || e.wrapped() }

// controlledProgram takes orders from the named pipe $ORDERS, which outlives a killed master, and writes each to $ORDERS.done afterwards.
//
//	rows FROM TO   log these rows, of about 1,000 bytes each
//	fail           log an error
//	move           change the working directory
var controlledProgram = source{
	golang: "orders",
	shell: `exec <"$ORDERS"; pad=$(printf %01000d 0)
while read order from to; do
	case $order in
	rows) seq -f "INFO row %.0f $pad" $from $to ;;
	fail) echo "ERROR table is missing" ;;
	move) cd moved ;;
	esac
	echo $order $from $to >"$ORDERS.done"
done`,
	python: `for line in open(os.environ["ORDERS"]):
    order, *rows = line.split()
    if order == "rows":
        for n in range(int(rows[0]), int(rows[1]) + 1): logbraid.info("row %d %s", n, "0" * 1000)
    if order == "fail": logbraid.error("table is missing")
    if order == "move": os.chdir("moved")
    with open(os.environ["ORDERS"] + ".done", "w") as done: done.write(line)`,
}

// A controlledProcess is a running controlledProgram.
type controlledProcess struct {
	*harness.Process
	cell   *cell
	orders *os.File
}

func (c *cell) startControlled() *controlledProcess {
	c.Helper()
	path := c.TempDir() + "/orders"
	c.equal("mkfifo", syscall.Mkfifo(path, 0o600), nil)
	orders, err := os.OpenFile(path, os.O_RDWR, 0)
	c.equal("open the pipe", err, nil)
	start := c.command("etl", controlledProgram)
	start.Env = append(start.Env, "ORDERS="+path)
	s := &controlledProcess{harness.Start(c.T, start), c, orders}
	c.Cleanup(func() { orders.Close() })
	s.do("wait")
	return s
}

func (s *controlledProcess) do(order string) {
	s.cell.Helper()
	fmt.Fprintln(s.orders, order)
	harness.Until(s.cell.T, "the program to obey "+order, func() bool {
		done, _ := os.ReadFile(s.orders.Name() + ".done")
		return string(done) == order+"\n"
	})
}

// end lets the program exit, and returns the entry point's exit code.
func (s *controlledProcess) end() int {
	s.orders.Close()
	code := s.Wait()
	s.cell.awaitScriptMasters()
	return code
}

func (c *cell) awaitScriptMasters() {
	harness.Until(c.T, "the script's master to end", func() bool { return len(c.masters()) == 0 })
}

// killDirOwner kills the process that has the log directory, and waits until its lock is free or has passed on.
func (c *cell) killDirOwner(s *controlledProcess) {
	const lock = "logs/.logbraid/lock"
	was, held := filesystem.ReadLockHolder(c.path(lock))
	c.equal("the directory is held", held, true)
	switch {
	case c.dirOwner != nil:
		c.dirOwner.Signal(syscall.SIGKILL)
	case was.PID == s.Pid():
		s.Signal(syscall.SIGKILL)
	default:
		c.equal("kill the master", syscall.Kill(was.PID, syscall.SIGKILL), nil)
	}
	harness.Until(c.T, "the master to die", func() bool {
		now, held := filesystem.ReadLockHolder(c.path(lock))
		return !held || now.ID != was.ID
	})
}

// wantRows expects the rows up to n, each once and in order.
func (c *cell) wantRows(n int) {
	c.Helper()
	last := fmt.Sprintf("row %d ", n)
	harness.Until(c.T, last, func() bool {
		text := c.read("logs/app.jsonl")
		text = text[:strings.LastIndexByte(text, '\n')+1] // a write may be in progress
		return strings.Contains(text, last) || strings.Contains(text, "records dropped")
	})
	rows := c.log().with("row ")
	c.equal("rows", len(rows), n)
	for i, r := range rows {
		_, number, _ := strings.Cut(r.Msg, "row ")
		c.equal("row "+number[:8], strings.HasPrefix(number, strconv.Itoa(i+1)+" "), true)
	}
}

// wantComplete stops what still runs, and expects the verdict "complete".
func (c *cell) wantComplete() {
	c.Helper()
	if c.dirOwner != nil {
		c.dirOwner.CloseInput()
		if c.location == remoteLog {
			c.dirOwner.Signal(syscall.SIGTERM)
		}
		c.dirOwner.Wait()
	}
	complete, report := c.isComplete()
	c.equal(report, complete, true)
}

func (c *cell) bufferFiles() []ring.FileStatus {
	dirs, _ := filepath.Glob(c.path("state/logbraid/*"))
	return ring.ListReadable(append(dirs, c.path("state"), c.path("logs/.logbraid/buffer")), "")
}

// hasOwnedBuffer reports whether a process still has a buffer file.
func (c *cell) hasOwnedBuffer() bool {
	return slices.ContainsFunc(c.bufferFiles(), ring.FileStatus.InUse)
}

// drainBuffers delivers what the workers without a parent have left.
func (c *cell) drainBuffers() { c.program(c.logbraid("drain", c.path("state"))...).WaitOK() }
