package compat

import (
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A worker of 0.18.0 with a network home buffers in /var/tmp. It is killed there, and today's worker delivers that buffer,
// although its own is in the home.
func TestStoredBufferInVarTmp(t *testing.T) {
	longTest(t)
	if out, err := exec.Command("unshare", "-rm", "true").CombinedOutput(); err != nil {
		t.Skipf("needs unshare and user namespaces: %v %s", err, out)
	}
	t.Run("0.18.0", func(t *testing.T) {
		old, now, dir := release(t, "0.18.0"), current(t), t.TempDir()
		workers := buildWithEach(t, "testdata/lone/worker.go", old, now)
		shell(t, dir, `cp "$1" old; cp "$2" new; mkdir vartmp`, workers.command(old.name), workers.command(now.name))
		server := "LOGBRAID_NATS_URL=" + harness.StartServer(t, harness.ServerSpec{}).URL
		runWithOwnVarTmp := func(line string) result {
			return now.sh(t, dir, "", "unshare -rm sh -ec 'mount --bind vartmp /var/tmp; LOGBRAID_APP=job "+server+" "+line+"'")
		}
		buffers := func() []string {
			return testutil.Value(filepath.Glob(filepath.Join(dir, "vartmp", "logbraid-0", "*", "*.ring")))
		}

		// 0.18.0 takes every unknown type of file system for a network one, and so /proc too. If the test's directory is
		// in memory or on an overlay, that rule does not apply, and TMPDIR leads to the same place.
		r := runWithOwnVarTmp("_LOGBRAID_LASTING_DISKS= XDG_STATE_HOME=/proc/state TMPDIR=/var/tmp ./old kill")
		if len(buffers()) != 1 {
			t.Fatalf("the first worker ended with %+v and left %q, want one buffer in /var/tmp", r, buffers())
		}
		now.start(t, dir, "collector --handler json://logs/app.jsonl", server)
		harness.Until(t, "the collector", func() bool { return now.run(t, dir, "logbraid stats", server).code == 0 })
		if r := runWithOwnVarTmp("./new return"); r.code != 0 || len(buffers()) > 0 {
			t.Fatalf("the second worker ended with %+v and left %q, want exit code 0 and no buffer", r, buffers())
		}
		for filter, want := range map[string]string{"--grep kill": "kill,17\n", "--level error": "worker died,17\n"} {
			if r := now.mustRun(t, dir, "logbraid logs --app job --columns msg,trial "+filter); r.stdout != "msg,trial\n"+want {
				t.Errorf("logs %s: got %q, want the row %q", filter, r.stdout, want)
			}
		}
	})
}
