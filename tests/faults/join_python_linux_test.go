package faults

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// joiningPool logs a round of 12 tasks of 500 records for each name that it reads. It waits for a line while the first 8 are
// in progress, and prints "logged" when all calls have returned.
const joiningPool = `
import logging, multiprocessing, sys
import logbraid

def task(name):
    for n in range(500):
        logging.info("step", extra={"task": name, "n": n})

if __name__ == "__main__":
    log = logbraid.setup_logging()
    with multiprocessing.get_context("spawn").Pool(4) as pool:
        for line in sys.stdin:
            if line == "flush\n":
                log.stop()
                print("flushed now", flush=True)
                continue
            tasks = pool.imap(task, [line.strip() + str(i) for i in range(8)])
            next(tasks)
            print("begun now", flush=True)
            sys.stdin.readline()
            list(tasks)
            pool.map(task, [line.strip() + str(i) for i in range(8, 12)])
            print("logged now", flush=True)
`

// pythonEnv returns an environment in which Python finds the module and the logbraid program, as after pip install.
func pythonEnv(t *testing.T) []string {
	t.Helper()
	needs.Program(t, "python3")
	module, err := filepath.Abs("../../python")
	testutil.Must(t, err)
	return []string{"PYTHONPATH=" + module, "PYTHONDONTWRITEBYTECODE=1", "PATH=" + filepath.Dir(harness.Program(t, "logbraid")) + ":" + os.Getenv("PATH")}
}

// A Python pool without a wrapper joins another machine by the token alone. The cable is pulled and the master is killed.
func TestPythonPoolWithJoinTokenSurvivesFaults(t *testing.T) {
	long.Full(t)
	harness.EachDelivery(t, func(t *testing.T, delivery string) {
		env := pythonEnv(t)
		h := newHosts(t, "m", "a")
		cable := plug(h[1], h[0], 1)
		dir, state, script := t.TempDir(), t.TempDir(), filepath.Join(t.TempDir(), "pool.py")
		testutil.WriteFile(t, script, joiningPool)
		startMaster := func() *harness.Process { // its command exits when stdin closes
			return h[0].start(nil, harness.Program(t, "embedded"), "--dir", dir, "--app", "etl", "--delivery", delivery, "--listen", "10.0.1.2:4222", "--", "cat")
		}
		master := startMaster()
		pool := h[1].start(append(env, "LOGBRAID_JOIN="+joinToken(t, dir), "XDG_STATE_HOME="+state, "LOGBRAID_CLOSE_TIMEOUT=2m"), "python3", script)
		rounds := 0
		during := func(fault, mend func()) {
			rounds++
			pool.Send(fmt.Sprintf("round%d.", rounds))
			pool.WaitLine("begun")
			fault()
			pool.Send("go on")
			pool.WaitLine("logged")
			if timesLogged(t, dir, "step") >= rounds*12*500 {
				t.Fatalf("round %d: the fault has held up no record", rounds)
			}
			mend()
			pool.Send("flush")
			pool.WaitLine("flushed")
		}
		during(cable.cut, cable.heal)
		during(master.Kill, func() { master = startMaster() })
		during(func() { cable.cut(); master.Kill() }, func() { master = startMaster(); cable.heal() })
		pool.CloseInput()
		pool.WaitOK()
		master.CloseInput()
		master.WaitOK()

		text, err := os.ReadFile(filepath.Join(dir, "app.jsonl"))
		testutil.Must(t, err)
		next := map[string]int{}
		for line := range bytes.Lines(text) {
			var r struct {
				Msg, Task string
				N         int
			}
			if err := json.Unmarshal(line, &r); err != nil || r.Msg == "step" && r.N != next[r.Task] {
				t.Fatalf("lost, twice or out of order before %s%v", line, err)
			}
			if r.Msg == "step" {
				next[r.Task]++
			}
		}
		if n := timesLogged(t, dir, "step"); n != rounds*12*500 || len(next) != rounds*12 {
			t.Errorf("%d records of %d tasks after %d rounds", n, len(next), rounds)
		}
		verify := harness.Start(t, harness.Command{Args: []string{harness.Program(t, "logbraid"), "verify", "--dir", dir}})
		verify.WaitOK()
		if buffers, _ := filepath.Glob(filepath.Join(state, "logbraid", "*", "*")); len(buffers) > 0 {
			t.Errorf("left in the buffer directory: %s", strings.Join(buffers, ", "))
		}
	})
}
