//go:build integration

package programs

import (
	"testing"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
)

// A container ends with its first process, and the script's master with it. Gathered records would then be missing from the files.
func TestScriptGathersUnlessItsCrashEndsTheMaster(t *testing.T) {
	t.Parallel()
	for name, isFirstProcess := range map[string]bool{"alone": false, "as PID 1": true} {
		t.Run(name, func(t *testing.T) {
			j := newScript(t)
			j.write("main.py", `
import logbraid, logging, os, time
logbraid.setup_logging(dir="logs")
while not os.path.exists("enough"):
    logging.info("step")
    time.sleep(0.002)
`)
			command := []string{j.python("sys"), "main.py"}
			if isFirstProcess {
				command = append(asPID1(t), command...)
			}
			p := j.program(command...)
			j.await(1, "step")
			want := !isFirstProcess && !filesystem.IsContainer()
			j.equal("offers to gather", natsclient.OffersToGather(t, j.path("logs"), want), want)
			j.write("enough", "")
			p.WaitOK()
		})
	}
}
