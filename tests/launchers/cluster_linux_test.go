//go:build integration

package launchers

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/hermetic"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestMain(m *testing.M) { hermetic.Run(m.Run) }

// rootEnv runs a command without the test's environment, whose variables could name a real cluster.
var rootEnv = []string{"env", "-i", "PATH=/usr/sbin:/usr/bin:/sbin:/bin"}

// A cluster is three hosts on a bridge, which share /home. Each runs sshd and slurmd. The user ada works on node1.
type cluster struct {
	t                   *testing.T
	dir                 string
	bridge              *harness.Process // holds the bridge's network namespace
	node1, node2, node3 *host
}

// A host has its own network, name, boot ID, PIDs and /tmp. Its /var/tmp survives a reboot.
type host struct {
	*cluster
	name string
	init *harness.Process
}

// need skips the test unless a Debian package has installed the program.
func need(t *testing.T, program, debianPackage string) {
	t.Helper()
	if _, err := os.Stat(program); err != nil {
		t.Skipf("needs %s (Debian: %s)", program, debianPackage)
	}
}

func needCluster(t *testing.T) {
	t.Helper()
	long.Full(t)
	need(t, "/usr/sbin/slurmctld", "slurmctld")
	need(t, "/usr/sbin/slurmd", "slurmd")
	need(t, "/usr/bin/srun", "slurm-client")
	need(t, "/usr/sbin/munged", "munge")
	need(t, "/usr/sbin/sshd", "openssh-server")
	need(t, "/usr/bin/bindfs", "bindfs")
	need(t, "/usr/bin/python3", "python3")
	need(t, "/usr/bin/pgrep", "procps")
	need(t, "/bin/ip", "iproute2")
	if _, err := os.Stat("/dev/fuse"); err != nil {
		t.Skip("the shared home directory needs FUSE:", err)
	}
	if out, err := exec.Command("unshare", "--net", "--pid", "--fork", "--mount-proc", "true").CombinedOutput(); err != nil {
		t.Skipf("needs root, to create namespaces: %v: %s", err, out)
	}
}

func newCluster(t *testing.T) *cluster {
	t.Helper()
	needCluster(t)
	c := &cluster{t: t, dir: t.TempDir()}
	repository := testutil.Value(filepath.Abs("../.."))
	c.asRoot("bash", repository+"/tests/launchers/testdata/install.sh", repository, harness.Program(t, "logbraid"))

	c.bridge = harness.Start(t, harness.Command{
		Name: "the bridge",
		Args: slices.Concat(rootEnv, []string{"unshare", "--net", "sh", "-ec", "ip link add br0 up type bridge; echo ready br0; cat"}),
	})
	c.bridge.WaitLine("ready")
	c.node1 = c.addHost("node1")
	c.node2 = c.addHost("node2")
	c.node3 = c.addHost("node3")
	c.node1.await("sinfo --noheader --format '%t %D'", `^idle 3$`)
	return c
}

func (c *cluster) addHost(name string) *host {
	h := &host{cluster: c, name: name}
	h.boot()
	return h
}

func (c *cluster) asRoot(args ...string) {
	c.t.Helper()
	args = slices.Concat(rootEnv, args)
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Dir = c.dir
	if out, err := cmd.CombinedOutput(); err != nil {
		c.t.Fatalf("%v: %v\n%s", cmd, err, out)
	}
}

// link runs "ip link" beside the bridge.
func (c *cluster) link(args ...string) {
	c.t.Helper()
	c.asRoot(append([]string{"nsenter", "--net", "--target", strconv.Itoa(c.bridge.Pid()), "ip", "link"}, args...)...)
}

// home returns the path at which the test sees a file of the user's home directory.
func (c *cluster) home(name string) string { return filepath.Join(c.dir, "home/ada", name) }

func (h *host) boot() {
	h.t.Helper()
	unshare := []string{"unshare", "--net", "--uts", "--ipc", "--pid", "--mount-proc", "--kill-child"}
	h.init = harness.Start(h.t, harness.Command{
		Name: h.name,
		Args: slices.Concat(rootEnv, unshare, []string{"bash", "boot.sh", h.name}),
		Dir:  h.dir,
	})
	h.init.WaitLine("booted")
	h.link("add", h.name, "up", "master", "br0", "type", "veth", "peer", "eth0", "netns", strconv.Itoa(h.init.Pid()))
	h.init.Send("plugged in")
	h.init.WaitLine("ready")
	h.await("ss --no-header --listening --tcp sport 22", "LISTEN")
}

// powerOff kills the host's processes. The cable goes first, so that no peer sees a connection close.
func (h *host) powerOff() {
	h.t.Helper()
	h.link("delete", h.name)
	h.init.CloseInput()
	h.init.Wait()
}

// shell returns the command that runs a script as the user, in the home directory, with stderr joined to stdout.
func (h *host) shell(script string) []string {
	pid := strconv.Itoa(h.init.Pid())
	return []string{
		"nsenter", "--target", pid, "--net", "--uts", "--ipc", "--mount", "--pid=/proc/" + pid + "/ns/pid_for_children",
		"/usr/bin/setpriv", "--reuid", "ada", "--regid", "ada", "--clear-groups", "--reset-env",
		"bash", "-ec", "cd; exec 2>&1\n" + script,
	}
}

// start starts a script as the user.
func (h *host) start(script string) *harness.Process {
	h.t.Helper()
	p := harness.Start(h.t, harness.Command{Name: h.name + "$ " + script, Args: h.shell(script)})
	h.t.Cleanup(h.init.CloseInput) // ends whatever holds the script's output, before the harness waits for that
	return p
}

// try runs a script as the user, and returns its output.
func (h *host) try(script string) (string, error) {
	args := h.shell(script)
	cmd := exec.CommandContext(testutil.Context(h.t), args[0], args[1:]...)
	cmd.WaitDelay = 10 * time.Second
	out, err := cmd.CombinedOutput()
	return strings.TrimSpace(string(out)), err
}

// run is try for a script that must succeed.
func (h *host) run(script string) string {
	h.t.Helper()
	out, err := h.try(script)
	if err != nil {
		h.t.Fatalf("%s$ %s\n%s\n%v", h.name, script, out, err)
	}
	return out
}

// await repeats a script until its output matches a regular expression.
func (h *host) await(script, pattern string) {
	h.t.Helper()
	want := regexp.MustCompile(pattern)
	var out string
	defer func() {
		if !want.MatchString(out) {
			h.t.Logf("its last output:\n%s", out)
		}
	}()
	harness.Until(h.t, fmt.Sprintf("%q to print %q", script, pattern), func() bool {
		out, _ = h.try(script)
		return want.MatchString(out)
	})
}
