//go:build integration

package vm

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The NFS clients that testdata/nfs.sh makes.
const (
	node1 = "node1"
	node2 = "node2"
)

// mounts are where a node has the export, with each version of NFS.
var mounts = []string{"nfs3", "nfs4"}

var startNFS = sync.OnceValue(func() error {
	if out, err := exec.Command(testdata + "/nfs.sh").CombinedOutput(); err != nil {
		return fmt.Errorf("start NFS: %w\n%s", err, out)
	}
	return nil
})

// A home is a user's directory on NFS.
type home struct {
	t        testing.TB
	onServer string // reading here bypasses the nodes' caches
	onNodes  string
}

func newHome(t testing.TB, mount string) home {
	t.Helper()
	needGuest(t)
	testutil.Must(t, startNFS())
	dir := testutil.Value(os.MkdirTemp("/export", "home"))
	asRoot(t, "chown user: "+dir)
	return home{t: t, onServer: dir, onNodes: filepath.Join("/", mount, filepath.Base(dir))}
}

// onEachMount runs a subtest for each version of NFS.
func onEachMount(t *testing.T, test func(*testing.T, home)) {
	for _, mount := range mounts {
		t.Run(mount, func(t *testing.T) { test(t, newHome(t, mount)) })
	}
}

// log returns the server's path of the JSON log.
func (h home) log() string { return h.onServer + "/logs/app.jsonl" }

// start starts a script as the user on a node.
func (h home) start(node, script string) *harness.Process {
	h.t.Helper()
	return harness.Start(h.t, harness.Command{
		Name: node + ": " + script,
		Args: []string{testdata + "/node.sh", node, h.onNodes, script},
	})
}

// run runs a script that must succeed, and returns its standard output.
func (h home) run(node, script string) string {
	h.t.Helper()
	p := h.start(node, script)
	p.CloseInput()
	p.WaitOK()
	return p.Stdout()
}

// kill kills everything that start has started on a node, with its descendants, at once.
func (h home) kill(node string) {
	h.t.Helper()
	cgroup := "/sys/fs/cgroup/" + node
	testutil.WriteFile(h.t, cgroup+"/cgroup.kill", "1")
	awaitText(h.t, cgroup+"/cgroup.events", "populated 0", 1)
}

// withFullQuota calls f while the server refuses the user any new block.
func (h home) withFullQuota(f func()) {
	h.t.Helper()
	asRoot(h.t, "xfs_quota -x -c 'limit bhard=4k user' /export")
	defer asRoot(h.t, "xfs_quota -x -c 'limit bhard=0 user' /export")
	checkContains(h.t, h.run(node2, "! cp /etc/hosts probe 2>&1"), "quota exceeded")
	f()
}
