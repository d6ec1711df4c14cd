package hermetic

import (
	"bytes"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
)

// sweepVariable turns the test binary into the sweeper for the mark that it holds.
const sweepVariable = "HERMETIC_SWEEP"

// startSweeper starts a process that kills every process with the mark when its input ends. That happens when sweep is called,
// and also when the test binary panics, times out or is killed.
func startSweeper(mark string) (sweep func(), err error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(self)
	cmd.Env = []string{sweepVariable + "=" + mark, "GORACE=atexit_sleep_ms=0"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // out of reach of Ctrl-C
	input, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	return func() {
		input.Close()
		cmd.Wait()
	}, cmd.Start()
}

func sweepIfAsked() {
	mark := os.Getenv(sweepVariable)
	if mark == "" {
		return
	}
	io.Copy(io.Discard, os.Stdin)
	killMarked(mark)
	os.Exit(0)
}

func killMarked(mark string) {
	// A process may fork between the scan and its kill, so repeat until a scan finds no new one.
	killed := map[int]bool{}
	for again := true; again; {
		again = false
		for _, pid := range marked(mark) {
			again = again || !killed[pid]
			killed[pid] = true
			syscall.Kill(pid, syscall.SIGKILL)
		}
	}
}

// marked lists the processes whose mark begins with the given one.
func marked(mark string) (pids []int) {
	processes, _ := filepath.Glob("/proc/[0-9]*")
	for _, process := range processes {
		env, _ := os.ReadFile(process + "/environ") // fails if the process has exited or belongs to another user
		if bytes.Contains(env, []byte(markVariable+"="+mark)) {
			pid, _ := strconv.Atoi(filepath.Base(process))
			pids = append(pids, pid)
		}
	}
	return pids
}
