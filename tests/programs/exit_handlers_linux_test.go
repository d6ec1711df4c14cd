//go:build integration

package programs

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

func init() { roles["exit handler"] = exitHandlerRole }

const exitHandlerRecords = 500

// exitHandlerRole writes to the file "waited" whether each call of its exit handler was acknowledged when it returned.
func exitHandlerRole(*harness.Role) error {
	publisher.Main(func(_ context.Context, pub *publisher.Publisher) error {
		pub.InstallLogrus(nil)
		logrus.RegisterExitHandler(func() {
			waited := true
			for range exitHandlerRecords {
				logrus.Info("connection closed")
				waited = waited && pub.Stats().Buffered == 0
			}
			_ = os.WriteFile("waited", fmt.Append(nil, waited), 0o600)
		})
		logrus.Exit(0) // nothing of ours runs after the handlers
		return nil
	})
	return nil
}

func TestExitHandlersWaitUnlessASupervisorDrains(t *testing.T) {
	t.Parallel()
	ownBuffer := []string{"env", "LOGBRAID_BUFFER_DIR=elsewhere"}
	for name, c := range map[string]struct {
		wrapper string
		local   bool
		prefix  []string
		waits   bool
	}{
		"alone":                      {waits: true},
		"run":                        {wrapper: "run", local: true},
		"run with a server":          {wrapper: "run"},
		"exec":                       {wrapper: "exec"},
		"run, in another directory":  {wrapper: "run", local: true, prefix: ownBuffer, waits: true},
		"exec, in another directory": {wrapper: "exec", prefix: ownBuffer, waits: true},
		"run, in memory":             {wrapper: "run", local: true, prefix: []string{"env", "LOGBRAID_BUFFER_DIR=none"}, waits: true},
		"variables of a killed exec": {waits: true},
	} {
		t.Run(name, func(t *testing.T) {
			if strings.Contains(name, " ") {
				long.Costly(t)
			}
			j := newJob(t)
			if !c.local {
				j.sendToCollector(0)
			}
			var args []string
			if c.wrapper != "" {
				args = []string{harness.Program(t, "logbraid"), c.wrapper, "--"}
			}
			if strings.HasPrefix(name, "variables") {
				j.inheritFromKilledWrapper()
			}
			harness.Start(t, harness.Command{Role: "exit handler", Args: append(args, c.prefix...), Env: j.env, Dir: j.dir}).WaitOK()
			j.equal("each call waited", j.read("waited"), fmt.Sprint(c.waits))
			j.equal("records", len(j.await(exitHandlerRecords, "connection closed")), exitHandlerRecords)
		})
	}
}

func (j *job) inheritFromKilledWrapper() {
	wrapper := j.withEnv("TMPDIR="+filepath.Dir(j.dir)).program(harness.Program(j.T, "logbraid"), "exec", "--",
		"sh", "-c", "env | grep LOGBRAID_ >env.new; mv env.new env; exec cat")
	harness.Until(j.T, "the wrapper's variables", func() bool { return j.exists("env") })
	wrapper.Kill()
	j.env = append(j.env, strings.Split(strings.TrimSpace(j.read("env")), "\n")...)
}
