//go:build integration

package programs

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/base/origin"
	"github.com/logbraid/logbraid/internal/worker/sender"
	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// These lines of shell turn a new mount namespace into another node.
const (
	privateTmp = `mount -t tmpfs node "$TMPDIR"; `
	otherBoot  = `mount --bind boot_id /proc/sys/kernel/random/boot_id; `
)

// newNodeCell skips the test if it cannot make a node.
func newNodeCell(t *testing.T) *cell {
	c := newCell(t, entry{})
	c.write("boot_id", "00000000-1111-2222-3333-444444444444\n")
	probe := exec.Command("unshare", "-rm", "sh", "-ec", otherBoot)
	probe.Dir = c.dir
	if out, err := probe.CombinedOutput(); err != nil {
		t.Skipf("needs unshare and user namespaces: %v %s", err, out)
	}
	return c
}

// onNode returns a command that runs a shell script as srun does: with the environment, and with output that comes back
// through another pipe.
func onNode(script string, args ...string) []string {
	return append([]string{"unshare", "-rm", "sh", "-ec", "{ " + script + "; } 2>&1 | cat >&2"}, args...)
}

// launch starts a command under a master that others can join.
func (c *cell) launch(command ...string) *harness.Process {
	return c.program(append(c.logbraid("run", "--app", "etl", "--listen", "127.0.0.1:0", "--"), command...)...)
}

// launchUntil runs a command under such a master, which ends once the log has the message.
func (c *cell) launchUntil(message string, command []string) {
	p := c.launch(append([]string{"sh", "-c", `"$@"; exec cat`, "sh"}, command...)...)
	c.await(1, message)
	p.CloseInput()
	p.WaitOK()
}

const stepsScript = `
import logging, sys, logbraid
logbraid.setup_logging(dir=sys.argv[1] if sys.argv[1:] else None)
for i in range(100): logging.warning("step", extra={"i": i})
`

// checkSteps checks that the log has each call of stepsScript once, with its field, and nothing else.
func (c *cell) checkSteps() {
	c.Helper()
	log := c.log()
	c.equal("records: "+log.messages(), len(log), 100)
	for i, r := range log {
		c.equal(r.String(), r.Msg == "step" && r.has(fmt.Sprintf(`"i":%d,`, i)), true)
	}
}

func TestPythonTaskOnAnotherNodeLogsEachCallOnce(t *testing.T) {
	t.Parallel()
	const export = `export LOGBRAID_JOIN="$(logbraid join-token)"; `
	const ssh = `logbraid join-token >token
		env -i PATH="$PATH" PYTHONPATH="$PYTHONPATH" XDG_STATE_HOME="$XDG_STATE_HOME" TMPDIR="$TMPDIR" \
		LOGBRAID_CLOSE_TIMEOUT=2m LOGBRAID_JOIN_FILE=token `
	for name, test := range map[string]struct {
		script  string
		printed int // lines in task.out
		costly  bool
	}{
		"sbatch":               {script: privateTmp + export + `"$0" task.py >task.out 2>&1`, printed: 100},
		"srun, shared TMPDIR":  {script: otherBoot + `"$0" task.py`},
		"ssh with exec":        {script: otherBoot + ssh + `logbraid exec -- "$0" task.py`},
		"ssh keeps its echo":   {script: otherBoot + ssh + `"$0" task.py 2>&1 | cat >task.out`, printed: 100, costly: true},
		"srun, nothing shared": {script: otherBoot + privateTmp + export + `mount -t tmpfs node logs; "$0" task.py`, costly: true},
		"srun, master's dir":   {script: otherBoot + `"$0" task.py logs`, costly: true},
		"srun, same kernel":    {script: privateTmp + `unshare -u sh -ec 'hostname other-node; "$0" task.py' "$0"`, costly: true},
		"sbatch, no output":    {script: privateTmp + `"$0" task.py >/dev/null 2>&1`, costly: true},
		"exec there wins":      {script: otherBoot + `logbraid exec -- "$0" task.py other`, costly: true},
		"local wrapper wins":   {script: export + `"$0" task.py other 2>/dev/null`, costly: true},
	} {
		t.Run(name, func(t *testing.T) {
			if test.costly {
				long.Costly(t)
			}
			c := newNodeCell(t)
			c.write("task.py", stepsScript)
			c.launch(onNode(test.script, c.python("sys"))...).WaitOK()
			c.checkSteps()
			c.equal("lines in "+c.read("task.out"), strings.Count(c.read("task.out"), "\n"), test.printed)
		})
	}
}

func TestPythonTaskPrintsUntilItsFirstConnection(t *testing.T) {
	t.Parallel()
	for name, setup := range map[string]string{
		"default":      `logbraid.setup_logging()`,
		"master's dir": `logbraid.setup_logging(dir="logs")`,
		"own console":  `logging.basicConfig(); logbraid.setup_logging(keep_handlers=True)`,
	} {
		t.Run(name, func(t *testing.T) {
			long.Costly(t)
			c := newNodeCell(t)
			c.write("task.py", `
import logging, os, time, logbraid
def until(condition):
    while not condition(): time.sleep(.01)
def step(name):
    open(name, "w").close()
    until(lambda: not os.path.exists(name))
step("pause")
`+setup+`
logging.info("before the connection")
step("continue")
until(logbraid._transport._pipe.has_reached_server)
step("pause")
logging.error("in an outage")
step("continue")
`)
			master := c.launch(onNode(otherBoot+`"$0" task.py 2>&1 | cat >task.out`, c.python("sys"))...)
			step := func(name string, act func()) {
				harness.Until(t, name, func() bool { return c.exists(name) })
				act()
				testutil.Must(t, os.Remove(c.path(name)))
			}
			for range 2 {
				step("pause", master.Pause)
				step("continue", master.Continue)
			}
			master.WaitOK()
			out := c.read("task.out")
			c.equal("early records in "+out, strings.Count(out, "before the connection"), 1)
			c.equal("later records in "+out, strings.Count(out, "in an outage"), 0)
			c.equal("log", c.log().messages(), "before the connection|in an outage")
		})
	}
}

func TestPythonTaskThatDoesNotJoinSaysSoOnce(t *testing.T) {
	t.Parallel()
	for notice, task := range map[string]string{
		"start it with --listen": `"$0" task.py`,
		"LOGBRAID_JOIN":          `mount -t tmpfs node logs; "$0" task.py`,
		"the log is written to":  `"$0" task.py other`,
	} {
		t.Run(notice, func(t *testing.T) {
			long.Costly(t)
			c := newNodeCell(t)
			c.write("task.py", stepsScript)
			c.program(append(c.logbraid("run", "--"), onNode(otherBoot+task+" 2>&1 | cat >task.out", c.python("sys"))...)...).WaitOK()
			first, rest, _ := strings.Cut(c.read("task.out"), "\n")
			c.equal("a notice in "+first, strings.Contains(first, notice), true)
			c.equal("records in "+rest, strings.Count(rest, "step\n"), 100)
			c.equal("lines in "+rest, strings.Count(rest, "\n"), 100)
		})
	}
}

func TestPythonFailuresOnAnotherNodeAreLoggedOnce(t *testing.T) {
	long.Costly(t)
	c := newNodeCell(t)
	c.write("task.py", `
import logging, multiprocessing, os, signal, logbraid
def work(trial):
    with logbraid.context(trial=trial):
        if trial == 2: os.kill(os.getpid(), signal.SIGSEGV)
        raise ValueError("bad trial")
if __name__ == "__main__":
    logging.basicConfig()
    logbraid.setup_logging(keep_handlers=True)
    logging.info("began")
    for trial, method in (1, "spawn"), (2, "fork"):
        child = multiprocessing.get_context(method).Process(target=work, args=(trial,)); child.start(); child.join()
        print("code", child.exitcode)
    work(3)
`)
	c.launch(onNode(otherBoot+`ulimit -c 0; "$0" task.py`, c.python("sys"))...).WaitOK()
	log := c.log()
	c.equal("prints", log.with("code").messages(), "code 1|code -11")
	for i, msg := range []string{"uncaught exception in a child process", "child process killed", "uncaught exception"} {
		named := slices.ContainsFunc(log, func(r record) bool { return r.Msg == msg && r.has(fmt.Sprintf(`"trial":%d`, i+1)) })
		c.equal(fmt.Sprint(msg, " with its trial in ", log), named, true)
	}
	c.equal("records, with began and command failed: "+log.messages(), len(log), 7)
}

func TestPythonCrashOnAnotherNodeNamesItsTask(t *testing.T) {
	c := newNodeCell(t)
	c.write("task.py", "import os, logbraid\nlogbraid.setup_logging()\nwith logbraid.context(trial=2): os.kill(os.getpid(), 11)")
	c.launchUntil("worker died", onNode(otherBoot+`ulimit -c 0; "$0" task.py`, c.python("sys")))
	deaths := c.log().with("worker died")
	c.equal(fmt.Sprint("one death with its trial in ", deaths), len(deaths) == 1 && deaths[0].has(`"trial":2`), true)
}

func TestUnsentRecordsOnAnotherNodeReachStderr(t *testing.T) {
	long.Costly(t)
	c := newNodeCell(t)
	c.write("task.py", `
import logging, os, select, socket, struct, logbraid
from logbraid._transport import _pipe, _relay
logging.basicConfig()
logbraid.setup_logging(keep_handlers=True)
peer = socket.socket(socket.AF_UNIX); peer.connect(_relay.directory + "/socket")
os.kill(struct.unpack("3i", peer.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))[0], 9)
closed = select.poll(); closed.register(_pipe._pipe.fd, 0); closed.poll()
logging.info("first"); logging.info("second")
1/0
`)
	c.launch(onNode(otherBoot+`"$0" task.py 2>&1 | cat >task.out`, c.python("sys"))...).WaitOK()
	for _, text := range []string{"cannot send the log", "first", "second", "ZeroDivisionError"} {
		c.equal(text+" in "+c.read("task.out"), strings.Count(c.read("task.out"), text), 1)
	}
}

// A script with dir= is no wrapper, but its descendants keep their tasks in its relay's directory.
func TestScriptDoesNotWatchTasksOfAnotherNode(t *testing.T) {
	long.Costly(t)
	c := newNodeCell(t)
	c.write("task.py", `
import os
file = f"{os.environ['_LOGBRAID_WATCHER']}/{os.getpid()}.context"
import logbraid
with logbraid.context(trial=1): print(os.path.exists(file))
`)
	p := c.script("import logbraid, subprocess, sys\nlogbraid.setup_logging(dir='logs')\nsubprocess.run(sys.argv[1:])",
		onNode(`"$0" task.py; `+otherBoot+`"$0" task.py`, c.python("sys"))...)
	c.equal("watched here, and there", p.Stderr(), "True\nFalse\n")
}

func init() {
	roles["launching master"] = launchingMasterRole
	roles["echoing master"] = echoingMasterRole
	roles["wrapper's place"] = wrapperPlaceRole
}

// launchingMasterRole runs the command in its spec with WorkerEnv, and so without a relay.
func launchingMasterRole(r *harness.Role) error {
	var args []string
	if err := r.Spec(&args); err != nil {
		return err
	}
	embedded.Main(func(ctx context.Context, m *embedded.Master) error {
		cmd := exec.CommandContext(ctx, args[0], args[1:]...)
		cmd.Env = append(os.Environ(), m.WorkerEnv("w1")...)
		cmd.Stdin = os.Stdin
		return cmd.Run()
	})
	return nil
}

// echoingMasterRole logs one record, and prints a copy.
func echoingMasterRole(*harness.Role) error {
	embedded.Main(func(context.Context, *embedded.Master) error {
		text := slog.NewTextHandler(publisher.Unlogged(os.Stderr), nil)
		slog.New(slog.NewMultiHandler(text, publisher.Default().SlogHandler())).Info("step")
		return nil
	})
	return nil
}

// wrapperPlaceRole writes to the file "local" whether its wrapper is.
func wrapperPlaceRole(*harness.Role) error {
	return os.WriteFile("local", fmt.Appendln(nil, origin.OfRelay(os.Getenv) == origin.Here), 0o600)
}

// roleOnNode is onNode for a script in which "$@" starts a role.
func (c *cell) roleOnNode(script, role string, spec any) []string {
	env, err := harness.RoleEnv(role, spec)
	testutil.Must(c, err)
	return onNode(script, slices.Concat([]string{"sh", "env"}, env, []string{c.source(os.Args[0])})...)
}

// Only the node can know that its process has died: there, the next worker finds the buffer with the tasks.
func TestGoWorkerOnAnotherNodeKeepsItsOwnTasks(t *testing.T) {
	t.Parallel()
	for _, parent := range []string{"run", "WorkerEnv"} {
		t.Run(parent, func(t *testing.T) {
			c := newNodeCell(t)
			command := c.roleOnNode(otherBoot+`"$@" || ls -R state >files; logbraid exec -- true`, "go tasks", "exit 3")
			if parent == "run" {
				c.launch(command...).WaitOK()
			} else {
				env := append(c.env, "LOGBRAID_LISTEN=127.0.0.1:0")
				harness.Start(t, harness.Command{Role: "launching master", Spec: command, Env: env, Dir: c.dir}).WaitOK()
			}
			c.equal("a task file in "+c.read("files"), strings.Contains(c.read("files"), sender.TasksPath("")), true)
			c.equal(fmt.Sprint("tasks in ", c.log()), c.namedGoTasks(), "17 died")
		})
	}
}

func TestMainOnAnotherNodeJoinsAndPrintsOnlyToFiles(t *testing.T) {
	long.Costly(t)
	c := newNodeCell(t)
	script := otherBoot + `export LOGBRAID_FSYNC= LOGBRAID_JOIN="$(logbraid join-token)"; "$@"; "$@" 2>task.out`
	c.launch(c.roleOnNode(script, "echoing master", nil)...).WaitOK()
	c.equal("log", c.log().messages(), "step|step")
	c.equal("copies in "+c.read("task.out"), strings.Count(c.read("task.out"), "msg=step"), 1)
}

// A sandbox hides the relay's directory, but no launcher stands between it and the wrapper.
// Python then prints its records as text; they keep their fields only under "logbraid exec".
func TestSandboxKeepsItsLocalWrapper(t *testing.T) {
	long.Costly(t)
	c := newNodeCell(t)
	c.write("task.py", stepsScript)
	p := c.launch("unshare", "-rm", "sh", "-ec", privateTmp+`"$0" task.py`, c.python("sys"))
	p.WaitOK()
	c.equal("records", len(c.log().with("step")), 100)
	c.equal("lines shown", strings.Count(p.Stderr(), "step\n"), 100)
}

// Under a wrapper, a Python parent passes on a stderr of its own.
func TestSandboxOfPythonParentKeepsItsLocalWrapper(t *testing.T) {
	long.Costly(t)
	c := newNodeCell(t)
	c.write("task.py", stepsScript)
	python := c.python("sys")
	p := c.launch(python, "-c", "import subprocess, sys; subprocess.check_call(sys.argv[1:])",
		"unshare", "-rmn", "sh", "-ec", privateTmp+`"$0" task.py`, python)
	p.WaitOK()
	c.equal("records", len(c.log().with("step")), 100)
	c.equal("lines shown", strings.Count(p.Stderr(), "step\n"), 100)
}

func TestSandboxWithRedirectedOutputKeepsItsLocalWrapper(t *testing.T) {
	long.Costly(t)
	for name, test := range map[string]struct {
		script string
		logged int
	}{
		"pipe":                   {`"$0" task.py 2>&1 | cat >task.out`, 0},
		"pipe to the wrapper":    {`"$0" task.py 2>&1 | tee task.out`, 100},
		"pipe without a network": {`unshare -n "$0" task.py 2>&1 | tee task.out`, 100},
		"file without a network": {`unshare -n "$0" task.py >task.out 2>&1`, 0},
		"host without a network": {`unshare -un sh -ec 'hostname sandbox; "$0" task.py' "$0" 2>&1 | tee task.out`, 100},
	} {
		t.Run(name, func(t *testing.T) {
			c := newNodeCell(t)
			c.write("task.py", stepsScript)
			c.launch("unshare", "-rm", "sh", "-ec", privateTmp+test.script, c.python("sys")).WaitOK()
			out := c.read("task.out")
			c.equal("records in "+out, strings.Count(out, "step\n"), 100)
			c.equal("lines in "+out, strings.Count(out, "\n"), 100)
			c.equal("records in the log", len(c.log()), test.logged)
		})
	}
}

func TestGoTellsSandboxFromBatchJobByItsOutput(t *testing.T) {
	long.Costly(t)
	c := newNodeCell(t)
	script := privateTmp + `"$@" >out; cat local; "$@" 2>out; cat local; "$@" >/dev/null 2>out; cat local`
	c.launch(c.roleOnNode(script, "wrapper's place", nil)...).WaitOK()
	c.equal("local with a pipe as stderr, as stdout, and with none", c.log().messages(), "true|true|false")
}

func TestSandboxWithOwnHostNameIsLocalUnlessItHasRoute(t *testing.T) {
	long.Costly(t)
	const link = `ip link add veth0 type veth peer name veth1; `
	const linkUp = link + `ip link set veth0 up; `
	for name, test := range map[string]struct{ network, local string }{
		"no network":       {``, "true"},
		"loopback":         {`ip link set lo up; `, "true"},
		"unused interface": {link, "true"},
		"IPv4":             {linkUp + `ip route add 192.0.2.0/24 dev veth0; `, "false"},
		"IPv6":             {linkUp + `ip route add 2001:db8::/64 dev veth0; `, "false"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newNodeCell(t)
			if out, err := exec.Command("unshare", "-rn", "sh", "-ec", test.network).CombinedOutput(); err != nil {
				t.Skipf("needs ip and this kind of network: %v %s", err, out)
			}
			c.write("task.py", "from logbraid._transport import _relay\nprint(str(not _relay.REMOTE).lower())")
			c.write("sandbox.sh", `hostname sandbox; `+test.network+`"$@"; cat local; "$PYTHON" task.py`)
			python := c.python("sys")
			c.env = append(c.env, "PYTHON="+python)
			c.launch(c.roleOnNode(privateTmp+`unshare -un sh -e sandbox.sh "$@"`, "wrapper's place", nil)...).WaitOK()
			c.equal("local in Go and in Python", c.log().messages(), test.local+"|"+test.local)
		})
	}
}

func TestPythonAndGoAgreeOnWhereWrapperIs(t *testing.T) {
	j := newScript(t)
	ours := strings.Split(origin.Stamp(""), ",")
	otherHost := "1," + ours[1] + ",other host,other mounts," + ours[4] + ","
	otherNetwork := "1," + ours[1] + "," + ours[2] + ",other mounts,other network,"
	otherKernel := "1,other boot," + strings.Join(ours[2:], ",")
	missing := j.path("not,here")
	tests := []struct {
		name, dir, stamp string
		want             origin.Place
	}{
		{"no wrapper", "", "", origin.Here},
		{"local", j.dir, origin.Stamp(j.dir), origin.Here},
		{"ended", missing, origin.Stamp(missing), origin.Here},
		{"container that sees it", j.dir, otherHost + j.dir, origin.Here},
		{"node on the same kernel", missing, otherHost + missing, origin.Hidden},
		{"sandbox without the network", missing, otherNetwork + missing, origin.Here},
		{"shared TMPDIR", j.dir, otherKernel + j.dir, origin.OtherMachine},
		{"remote without a directory", "", otherKernel, origin.OtherMachine},
		{"older, local", j.dir, "", origin.Here},
		{"older and local, under a remote one", j.dir, otherKernel + missing, origin.Here},
		{"unknown version", j.dir, "2,a,b,c,d," + j.dir, origin.Here},
	}
	var names []string
	for i, test := range tests {
		names = append(names, fmt.Sprint("CASE", i))
		j.env = append(j.env, names[i]+"="+test.dir, names[i]+origin.Suffix+"="+test.stamp)
	}
	python := strings.Fields(j.script("import sys\nfrom logbraid._transport import _relay\nprint(*map(_relay.is_remote, sys.argv[1:]))", names...).Stdout())
	for i, test := range tests {
		env := map[string]string{origin.RelayVariable: test.dir, origin.RelayVariable + origin.Suffix: test.stamp}
		j.equal(test.name, origin.OfRelay(func(name string) string { return env[name] }), test.want)
		j.equal(test.name+": remote in Python", python[i] == "True", test.want != origin.Here)
	}
}
