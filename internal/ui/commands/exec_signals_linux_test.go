package commands

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/internal/base/platform"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// inSlurmJob makes exec read the output itself, without a relay process.
const inSlurmJob = "SLURM_JOB_ID=7"

// awaitGo is a line of shell that waits for the file "go", or for the end of the test.
const awaitGo = `until [ -e go ] || ! [ -d "$PWD" ]; do sleep 0.02; done; `

type processStatus struct {
	pid, parent, group int
	name, state        string
}

// liveProcesses returns the processes that match, without zombies.
func liveProcesses(match func(processStatus) bool) (found []processStatus) {
	paths, _ := filepath.Glob("/proc/[0-9]*/stat")
	for _, path := range paths {
		stat, _ := os.ReadFile(path)
		var p processStatus
		_, err := fmt.Sscan(string(stat), &p.pid, &p.name, &p.state, &p.parent, &p.group)
		if err == nil && p.state != "Z" && match(p) {
			found = append(found, p)
		}
	}
	return found
}

func groupSize(group int) int {
	return len(liveProcesses(func(p processStatus) bool { return p.group == group }))
}

// An execJob is a script under exec, with a collector.
type execJob struct {
	*harness.Process
	dir, log string
}

// startExecJob returns once the script has printed "ready".
func startExecJob(t *testing.T, script string, env ...string) execJob {
	_, server, collectorDir := startCollector(t, nil)
	j := execJob{dir: t.TempDir(), log: filepath.Join(collectorDir, "logs", "app.jsonl")}
	j.Process = startProgram(t, j.dir, append(env, "LOGBRAID_NATS_URL="+server.URL), "exec", "--", "sh", "-c", script)
	untilFile(t, j.log, `"msg":"ready"`)
	return j
}

func TestKillOfExecsGroupEndsTheCommandsGroup(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	for name, c := range map[string]struct {
		env        []string
		killsFirst bool // as timeout(1) does
	}{
		"relay process": {},
		"no relay":      {env: []string{inSlurmJob}},
		"PID first":     {killsFirst: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			j := startExecJob(t, `echo $$ >pid; (`+awaitGo+`) & echo ready; wait`, c.env...)
			command := testutil.Value(strconv.Atoi(strings.TrimSpace(testutil.ReadFile(t, filepath.Join(j.dir, "pid")))))
			if c.killsFirst {
				j.Kill()
				untilFile(t, j.log, "wrapper died")
			}
			j.Signal(0) // the harness then expects the exit
			testutil.Must(t, syscall.Kill(-j.Pid(), syscall.SIGKILL))
			j.Wait()
			harness.Until(t, "the end of the command's group", func() bool { return groupSize(command) == 0 })
		})
	}
}

func TestKillOfExecAloneLeavesTheCommand(t *testing.T) {
	t.Parallel()
	j := startExecJob(t, "echo ready; "+awaitGo+"echo survived")
	helpers := liveProcesses(func(p processStatus) bool { return p.parent == j.Pid() })
	j.Kill()
	untilFile(t, j.log, "wrapper died")
	testutil.WriteFile(t, filepath.Join(j.dir, "go"), "")
	untilFile(t, j.log, `"msg":"survived"`)
	harness.Until(t, "the end of all processes that exec has started", func() bool {
		return !slices.ContainsFunc(helpers, func(p processStatus) bool { return !platform.ProcessExited(p.pid) })
	})
}

func TestOtherSignalsToExecsGroupKillNothing(t *testing.T) {
	t.Parallel()
	const realTime = syscall.Signal(40)
	signals := []syscall.Signal{syscall.SIGHUP, syscall.SIGUSR1, syscall.SIGALRM, realTime, syscall.SIGTERM}
	var script string
	for _, sig := range signals {
		script += fmt.Sprintf("trap 'echo got signal %d.' %[1]d; ", sig)
	}
	j := startExecJob(t, script+"echo ready; "+awaitGo)
	for _, sig := range signals {
		testutil.Must(t, syscall.Kill(-j.Pid(), sig))
		untilFile(t, j.log, fmt.Sprintf("got signal %d.", sig))
	}
	testutil.WriteFile(t, filepath.Join(j.dir, "go"), "")
	j.WaitOK()
}

func TestBackgroundJobOutlivesExec(t *testing.T) {
	t.Parallel()
	j := startExecJob(t, `(`+awaitGo+`echo survived >result) >/dev/null 2>&1 & echo ready`)
	j.WaitOK()
	harness.Until(t, "the end of exec's group", func() bool { return groupSize(j.Pid()) == 0 })
	testutil.WriteFile(t, filepath.Join(j.dir, "go"), "")
	untilFile(t, filepath.Join(j.dir, "result"), "survived")
}

// startExecInOutage returns an exec whose script has ended, and which waits for a server that is down.
func startExecInOutage(t *testing.T, script string, env ...string) *harness.Process {
	server := harness.StartServer(t, harness.ServerSpec{})
	server.Kill()
	dir := t.TempDir()
	p := startProgram(t, dir, append(env, "LOGBRAID_NATS_URL="+server.URL), "exec", "--", "sh", "-c", "echo started >state; "+script)
	untilFile(t, filepath.Join(dir, "state"), "started")
	harness.Until(t, "exec to stop guarding the command", func() bool { return groupSize(p.Pid()) == 1 })
	return p
}

func TestStoppedExecPrintsWhatItCannotKeep(t *testing.T) {
	t.Parallel()
	const inMemory = "LOGBRAID_BUFFER_DIR=none"
	const script = "echo order 17 shipped; "
	for name, c := range map[string]struct {
		env        []string
		end        string
		code       int
		want       string
		isLingered bool
	}{
		"memory":         {env: []string{inMemory}, code: 3, want: "order 17 shipped"},
		"no relay":       {env: []string{inMemory, inSlurmJob}, code: 3, want: "order 17 shipped"},
		"failed command": {env: []string{inMemory}, end: "exit 5", code: 5, want: "order 17 shipped"},
		"background job": {env: []string{inMemory}, end: "(" + awaitGo + ") &", code: 3, want: "order 17 shipped", isLingered: true},
		"file":           {want: "1 record could not be delivered in time; it is kept in"},
	} {
		t.Run(name, func(t *testing.T) {
			if c.isLingered {
				long.Costly(t)
			} else {
				t.Parallel()
			}
			p := startExecInOutage(t, script+c.end, c.env...)
			p.Signal(syscall.SIGTERM)
			if code := p.Wait(); code != c.code || strings.Count(p.Stderr(), c.want) != 1 {
				t.Errorf("got exit code %d, want %d and %q once:\n%s", code, c.code, c.want, p.Stderr())
			}
		})
	}
}

func TestSecondSignalEndsExecWhoseRelayHangs(t *testing.T) {
	t.Parallel()
	p := startExecInOutage(t, "echo order 17 shipped")
	relays := liveProcesses(func(s processStatus) bool { return s.parent == p.Pid() && s.name == "(logbraid-relay)" })
	if len(relays) != 1 {
		t.Fatalf("got the relays %v, want one", relays)
	}
	testutil.Must(t, syscall.Kill(relays[0].pid, syscall.SIGSTOP))
	defer syscall.Kill(relays[0].pid, syscall.SIGKILL)
	harness.Until(t, "the end of exec", func() bool {
		p.Signal(syscall.SIGTERM)
		return p.Exited()
	})
	if code := p.Wait(); code != 143 {
		t.Errorf("got exit code %d, want 143:\n%s", code, p.Stderr())
	}
}
