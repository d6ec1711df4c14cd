//go:build integration && unix

package programs

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
)

// The default directory depends on the path of the connection file, so the next job may never look there.
func TestRunNamesTheDirectoryOfUndeliveredRecordsOnce(t *testing.T) {
	j := newJob(t)
	server := harness.StartServer(t, harness.ServerSpec{})
	server.Kill()
	j.write("connection", server.URL)
	j.env = append(j.env, "LOGBRAID_NATS_URL_FILE="+j.path("connection"), "XDG_STATE_HOME="+j.path("state"))
	report := func(script string) string {
		p := j.program(j.logbraid("run", "-q", "--close-timeout", "100ms", "--", "sh", "-c", script)...)
		p.Wait()
		return p.Stderr()
	}
	stderr := report("true")
	j.equal("a job without records: "+stderr, strings.Contains(stderr, j.path("state")), false)

	for script, want := range map[string]string{
		"echo row":         "1 record not delivered yet; the next start sends it from ",
		"echo row; exit 7": "2 records not delivered yet; the next start sends them from ", // with its ending
	} {
		stderr := report(script)
		buffers, _ := filepath.Glob(j.path("state/logbraid/*/*.ring"))
		if len(buffers) == 0 {
			t.Fatalf("%s: got no buffer file; the report is %q", script, stderr)
		}
		want = "logbraid: incomplete: " + want + filepath.Dir(buffers[0]) + ", or run logbraid drain"
		j.equal(script+": "+stderr, strings.Contains(stderr, want), true)
		j.equal(script+": "+stderr, strings.Count(stderr, "next start sends")+strings.Count(stderr, "sent by the next start"), 1)
	}
}
