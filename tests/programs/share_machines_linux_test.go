//go:build integration

package programs

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/machine"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const scriptWithDir = `import logging, logbraid
logbraid.setup_logging(dir="logs")
logging.warning("hello from Python")`

// holdFromOtherMachine writes the lock file as a master on the host node1 does, and returns its heartbeat.
func (j *job) holdFromOtherMachine() (heartbeat func()) {
	testutil.Must(j, os.MkdirAll(j.path("logs/.logbraid"), 0o700))
	f := testutil.Value(os.Create(j.path("logs/.logbraid/lock")))
	j.Cleanup(func() { _ = f.Close() })
	holder := filesystem.LockHolder{ID: "first", PID: 7, Machine: machine.Machine{Boot: "other", Host: "node1"}, OnNetworkFS: true}
	heartbeat = func() {
		holder.HeartbeatCount++
		text := fmt.Appendf(nil, "%s\n%-800s", holder, testutil.Value(json.Marshal(holder)))
		testutil.Value(f.WriteAt(text, 1))
	}
	heartbeat()
	return heartbeat
}

func TestSecondMachineIsAdvisedItsOwnDirectory(t *testing.T) {
	j := newScript(t)
	heartbeat := j.holdFromOtherMachine()
	var beating sync.WaitGroup
	t.Cleanup(beating.Wait)
	beating.Go(func() {
		for ticks := time.Tick(50 * time.Millisecond); t.Context().Err() == nil; <-ticks {
			heartbeat()
		}
	})
	server := harness.StartServer(t, harness.ServerSpec{})
	for name, command := range map[string][]string{
		"run":           j.logbraid("run", "--", "true"),
		"master":        j.embedded("--", "true"),
		"shared master": j.embedded("--share", "--", "true"),
		"collect":       append([]string{"env", "LOGBRAID_NATS_URL=" + server.URL}, j.logbraid("collect")...),
		"Python":        {j.python("logging"), "-c", scriptWithDir},
	} {
		p := j.program(command...)
		p.Wait()
		for text, want := range map[string]bool{
			"on host node1":                       true,
			"give each machine its own directory": true,
			"--share":                             false,
			"LOGBRAID_JOIN":                       false,
		} {
			if strings.Contains(p.Stderr(), text) != want {
				t.Errorf("%s: want %q on stderr: %v; got:\n%s", name, text, want, p.Stderr())
			}
		}
	}
}

// Jobs that start together must all run, though only one of them waits for the lease.
func TestSecondMachineTakesOverFromDeadHolder(t *testing.T) {
	long.Costly(t)
	j := newScript(t)
	python := j.python("logging")
	j.holdFromOtherMachine()
	for _, p := range []*harness.Process{
		j.program(j.logbraid("run", "--", "echo", "hello from run")...),
		j.program(j.embedded("--share", "--", "echo", "hello from a master")...),
		j.program(python, "-c", scriptWithDir),
	} {
		p.WaitOK()
	}
	j.equal("records", len(j.log().with("hello from")), 3)
}
