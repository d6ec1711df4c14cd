//go:build integration

package programs

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// asFirstProcess returns the prefix that runs a command as the first process of a new PID namespace.
func asFirstProcess(t *testing.T) []string {
	unshare := []string{"unshare", "--pid", "--fork", "--kill-child", "--mount-proc"}
	if exec.Command(unshare[0], append(unshare[1:], "true")...).Run() != nil {
		t.Skip("cannot make a PID namespace")
	}
	return unshare
}

func TestFilterFinishesBeforeTheContainerEnds(t *testing.T) {
	unshare := asFirstProcess(t)
	j := newJob(t)
	const script = `mkfifo out; { read -r line; echo flushed; } <out & exec >out; kill $PPID; exec sleep 600`
	j.program(slices.Concat(unshare, j.logbraid("run", "--", "sh", "-c", script))...).Wait()
	j.equal("last records of the filter", len(j.log().with("flushed")), 1)
}

func TestLeftoverProcessesEndBeforeTheContainer(t *testing.T) {
	unshare := asFirstProcess(t)
	const (
		leftover = `mkfifo ready; %s sh -c 'trap "echo stopped; exit" TERM; echo started; : >ready; while :; do sleep 0.1; done' & cat ready; `
		stop     = "kill $PPID; wait"
	)
	for name, c := range map[string]struct {
		init, command []string
		launcher, end string
	}{
		"stop":                      {end: stop},
		"exit":                      {end: "exit"},
		"daemon":                    {launcher: "setsid", end: "exit"},
		"command in a new session":  {command: []string{"setsid"}, end: "exit"},
		"stop under an entry point": {init: []string{"sh", "-c", `"$@"; exit`, "entry"}, end: stop},
		"exit under an init":        {init: []string{"bash", "-c", `exec -a /sbin/docker-init sh -c '"$@"; exit' init "$@"`, "bash"}, end: "exit"},
	} {
		t.Run(name, func(t *testing.T) {
			j := newJob(t)
			command := slices.Concat(c.command, []string{"sh", "-c", fmt.Sprintf(leftover, c.launcher) + c.end})
			j.program(slices.Concat(unshare, c.init, j.logbraid("run", "--"), command)...).Wait()
			j.equal("first records of the leftover process", len(j.log().with("started")), 1)
			j.equal("records of its handler for TERM", len(j.log().with("stopped")), 0)
			j.program(j.logbraid("verify")...).WaitOK()
		})
	}
}

func TestFirstProcessLetsItsCommandStartASession(t *testing.T) {
	unshare := asFirstProcess(t)
	j := newJob(t)
	run := j.program(slices.Concat(unshare, j.logbraid("run", "--", "setsid", "sh", "-c", "exit 7"))...)
	j.equal("exit code", run.Wait(), 7) // as the leader of a group, setsid would fork and exit with 0
}

// The first process outlives logbraid here, so that it can ask the survivor, which only a living process can answer.
func TestOnlyTheCommandsLeftoversAreKilled(t *testing.T) {
	unshare := asFirstProcess(t)
	const (
		survivor = `sh -c 'cat question; touch answered'`
		ask      = `; timeout 20 sh -c ': >question; until [ -e answered ]; do sleep 0.02; done'`
		daemon   = `sleep 600 & : >started; cat go`
	)
	for name, c := range map[string]struct{ init, before, meanwhile, command string }{
		"a process from before the command": {"docker-init", "(" + survivor + " &);", "", daemon},
		"an orphan of another session":      {"docker-init", "", "(setsid " + survivor + " &);", daemon},
		"a daemon under a script":           {"sh", "", "", survivor + " & : >started; cat go"},
	} {
		t.Run(name, func(t *testing.T) {
			j := newJob(t)
			script := `mkfifo question started go; ( ` + c.before + ` exec "$@") & cat started; ` + c.meanwhile + ` : >go; wait $!` + ask
			init := []string{"bash", "-c", `exec -a "$0" sh -c "$@"`, c.init, script, "init"}
			j.program(slices.Concat(unshare, init, j.logbraid("run", "--", "sh", "-c", c.command))...).WaitOK()
		})
	}
}

var parentShell = []string{"sh", "-c", `"$@"; exit`, "sh"}

func TestExecEndsLeftoversBeforeTheContainerOrJob(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	unshare := asFirstProcess(t)
	const script = `mkfifo ready; sh -c 'trap "echo stopped; exit" TERM; : >ready; while :; do sleep 0.1; done' & cat ready`
	for name, parents := range map[string][]string{
		"first process": nil,
		"under an init": {"bash", "-c", `exec -a /sbin/docker-init sh -c '"$@"; exit' init "$@"`, "bash"},
		"service":       slices.Concat(parentShell, []string{"env", "INVOCATION_ID=7", "setsid"}),
		"Slurm":         slices.Concat(parentShell, parentShell, []string{"env", "SLURM_JOB_ID=7"}),
	} {
		t.Run(name, func(t *testing.T) {
			j := newJob(t)
			j.startRemoteMaster()
			j.program(slices.Concat(unshare, parents, j.logbraid("exec", "--", "sh", "-c", script))...).WaitOK()
			harness.Until(t, "the record of its handler for TERM", func() bool { return len(j.log().with("stopped")) == 1 })
		})
	}
}

func TestBackgroundJobOutlivesExecInContainerThatGoesOn(t *testing.T) {
	long.Costly(t)
	unshare := asFirstProcess(t)
	const thenWait = `"$@"; echo $? >ended; exec cat`
	for name, start := range map[string]func(j *job, wrapper []string){
		"entry point's script": func(j *job, wrapper []string) {
			j.program(slices.Concat(unshare, []string{"sh", "-c", thenWait, "sh"}, wrapper)...)
		},
		"orphan after setsid": func(j *job, wrapper []string) {
			j.program(slices.Concat(unshare, []string{"sh", "-c", thenWait, "sh", "env", "INVOCATION_ID=", "setsid"}, wrapper)...)
		},
		"docker exec": func(j *job, wrapper []string) {
			container := j.program(append(unshare, "sh", "-c", "echo >started; exec cat")...)
			harness.Until(j.T, "the container", func() bool { return j.exists("started") })
			namespaces := strings.ReplaceAll("--pid=NS/pid_for_children --mount=NS/mnt", "NS", fmt.Sprintf("/proc/%d/ns", container.Pid()))
			enter := append(strings.Fields(j.tool("nsenter")+" "+namespaces), "--wd="+j.dir)
			j.program(slices.Concat([]string{"sh", "-c", thenWait, "sh"}, enter, wrapper)...)
		},
	} {
		t.Run(name, func(t *testing.T) {
			j := newJob(t)
			j.startRemoteMaster()
			start(j, j.logbraid("exec", "--", "sh", "-c", "("+awaitGoFile+"echo survived) &"))
			harness.Until(t, "the end of exec", func() bool { return j.read("ended") != "" })
			j.equal("exit code", j.read("ended"), "0\n")
			j.equal("warnings of ended processes", len(j.log().with("they were ended")), 0)
			j.write("go", "")
			j.await(1, "survived")
		})
	}
}
