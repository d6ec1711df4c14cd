//go:build integration

package programs

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// signalCounter appends each signal to the file "got". Of pending signals it gets the lowest first, so XCPU comes last.
const signalCounter = `
import signal
wanted = signal.SIGUSR1, signal.SIGTERM, signal.SIGXCPU
signal.pthread_sigmask(signal.SIG_BLOCK, wanted)
with open("got", "w") as file:
    while True:
        got = signal.sigtimedwait(wanted, 0.5)
        if not got or got.si_signo not in wanted: print("a silent orphan would be ended", flush=True)
        elif got.si_signo == signal.SIGXCPU: break
        else: print(signal.Signals(got.si_signo).name, file=file, flush=True)
`

// statOfProcess returns the fields of a stat file that follow the name: the state, the parent, and so on.
func statOfProcess(path string) []string {
	text, _ := os.ReadFile(path)
	return strings.Fields(string(text[strings.LastIndexByte(string(text), ')')+1:]))
}

// processesBelow returns the descendants of a process.
func processesBelow(parent int) (pids []int) {
	paths, _ := filepath.Glob("/proc/[0-9]*/stat")
	for _, path := range paths {
		if stat := statOfProcess(path); len(stat) > 1 && stat[1] == strconv.Itoa(parent) {
			pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(path)))
			pids = append(append(pids, pid), processesBelow(pid)...)
		}
	}
	return pids
}

// signalEveryProcess does what scancel does. The wrapper is stopped until the task has taken its signal, so that a second one
// is not merged with it, and a busy machine does not stretch the time between the others.
func (j *job) signalEveryProcess(wrapper int, sig syscall.Signal) {
	before := j.read("got")
	testutil.Must(j, syscall.Kill(wrapper, syscall.SIGSTOP))
	harness.Until(j.T, "the wrapper to stop", func() bool { return statOfProcess(fmt.Sprintf("/proc/%d/stat", wrapper))[0] == "T" })
	for _, pid := range append(processesBelow(wrapper), wrapper) {
		testutil.Must(j, syscall.Kill(pid, sig))
	}
	harness.Until(j.T, "the task's signal", func() bool { return j.read("got") != before })
	testutil.Must(j, syscall.Kill(wrapper, syscall.SIGCONT))
}

// startSignalCounter returns the wrapper, and its PID, which is also its process group.
func (j *job) startSignalCounter(wrapper []string, shell ...string) (*harness.Process, int) {
	args := append([]string{j.tool("setsid"), "--wait", "sh", "-c", `echo $$ >pid; exec "$@"`, "sh"}, wrapper...)
	args = append(append(args, "--"), shell...)
	p := j.program(append(args, j.python("sys"), "-c", signalCounter)...)
	harness.Until(j.T, "the task", func() bool { return j.exists("got") })
	pid, err := strconv.Atoi(strings.TrimSpace(j.read("pid")))
	testutil.Must(j, err)
	return p, pid
}

// codeAfterTerm returns the exit code of startSignalCounter's process if the command dies of SIGTERM. exec dies of it too, and setsid
// then exits with the signal's number.
func codeAfterTerm(wrapper []string) int {
	if slices.Contains(wrapper, "exec") {
		return int(syscall.SIGTERM)
	}
	return 128 + int(syscall.SIGTERM)
}

func TestSignalToEveryProcessArrivesOnce(t *testing.T) {
	eachWrapper(t, func(j *job, wrapper []string) {
		p, pid := j.startSignalCounter(wrapper)
		testutil.Must(j, syscall.Kill(-pid, syscall.SIGUSR1))
		harness.Until(j.T, "a signal to the wrapper's group", func() bool { return j.read("got") != "" })
		j.signalEveryProcess(pid, syscall.SIGTERM)
		testutil.Must(j, syscall.Kill(pid, syscall.SIGXCPU))
		p.WaitOK()
		j.equal("signals", j.read("got"), "SIGUSR1\nSIGTERM\n")
	})
}

// The shell dies of TERM. Its child has had one too, and needs none from the clean-up of the group.
func TestSignalToEveryProcessArrivesOnceBehindShell(t *testing.T) {
	long.Costly(t)
	eachWrapper(t, func(j *job, wrapper []string) {
		p, pid := j.startSignalCounter(wrapper, "sh", "-c", `echo $$ >shell; "$@"; true`, "sh")
		j.signalEveryProcess(pid, syscall.SIGTERM)
		shell := "/proc/" + strings.TrimSpace(j.read("shell")) + "/stat"
		harness.Until(j.T, "the shell to be reaped", func() bool { return len(statOfProcess(shell)) == 0 })
		testutil.Must(j, syscall.Kill(pid, syscall.SIGXCPU))
		j.equal("exit code", p.Wait(), codeAfterTerm(wrapper))
		j.equal("signals", j.read("got"), "SIGTERM\n")
	})
}

// "pkill -P PID; kill PID" reaches the probe and the shell, but not the shell's child, which keeps printing.
func TestSignalToWrapperAndItsChildrenEndsTheGroup(t *testing.T) {
	long.Full(t)
	eachWrapper(t, func(j *job, wrapper []string) {
		p, pid := j.startSignalCounter(wrapper, "sh", "-c", `"$@"; true`, "sh")
		for _, each := range processesBelow(pid) {
			if stat := statOfProcess(fmt.Sprintf("/proc/%d/stat", each)); len(stat) > 1 && stat[1] == strconv.Itoa(pid) {
				testutil.Must(j, syscall.Kill(each, syscall.SIGTERM))
			}
		}
		testutil.Must(j, syscall.Kill(pid, syscall.SIGTERM))
		harness.Until(j.T, "the task's signal", func() bool { return j.read("got") != "" })
		testutil.Must(j, syscall.Kill(pid, syscall.SIGXCPU))
		j.equal("exit code", p.Wait(), codeAfterTerm(wrapper))
		j.equal("signals", j.read("got"), "SIGTERM\n")
	})
}
