//go:build integration && unix

package programs

import (
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
)

// runDetached starts a script with its own output under a wrapper. The script imports the module at once, but sets up logging
// only when the wrapper has ended. The result is its output.
func (j *job) runDetached(wrapper ...string) string {
	j.write("main.py", `
import logbraid, os, time
while os.path.exists(os.environ["_LOGBRAID_RELAY"]): time.sleep(0.01)
logbraid.setup_logging()
logbraid.error("upload failed")
`)
	j.program(j.logbraid(append(wrapper, "--", "sh", "-c", `exec >out 2>&1; ("$0" main.py; touch ended) &`, j.python("sys"))...)...).WaitOK()
	harness.Until(j.T, "the script's end", func() bool { return j.exists("ended") })
	return j.read("out")
}

func TestDetachedScriptSendsToTheServerOfItsEnvironment(t *testing.T) {
	j := newScript(t)
	j.joinableMaster()
	out := j.withEnv("LOGBRAID_JOIN_FILE=" + j.path("token")).runDetached("exec")
	j.equal("lines in "+out, strings.Count(out, "\n"), 1)
	j.await(1, "upload failed")
}

// A wrapper passes a secret in a file, which it removes at its end.
func TestDetachedScriptReportsThatItsTokenIsGone(t *testing.T) {
	j := newScript(t)
	j.joinableMaster()
	out := j.withEnv("LOGBRAID_JOIN=" + strings.TrimSpace(j.read("token"))).runDetached("exec")
	j.equal(out, strings.Contains(out, "cannot send the log") && strings.Contains(out, "upload failed"), true)
}

func TestDetachedScriptDoesNotWaitForItsWrappersOwnServer(t *testing.T) {
	out := newScript(t).runDetached("run")
	if strings.Count(out, "\n") != 1 || !strings.HasSuffix(out, "upload failed\n") {
		t.Errorf("got %q, want only the record", out)
	}
}
