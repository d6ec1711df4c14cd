//go:build unix

package relay

import (
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"runtime/debug"
	"syscall"
)

// canStartSelf is false in a library that another program has loaded: starting that would run its main function.
func canStartSelf() bool {
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			if s.Key == "-buildmode" {
				return s.Value == "exe" || s.Value == "pie"
			}
		}
	}
	return true
}

// selfCommand starts a relay in a session of its own, out of the reach of terminals and of signals to a process group.
// The worker's name is for ps.
func selfCommand(worker string) (*exec.Cmd, error) {
	path, err := os.Executable()
	if runtime.GOOS == "linux" {
		path = "/proc/self/exe" // the same program, also after an upgrade has replaced its file
	}
	return &exec.Cmd{Path: path, Args: []string{processName, worker}, SysProcAttr: &syscall.SysProcAttr{Setsid: true}}, err
}

// detach makes the relay end with the command's output only. systemd and Slurm signal all processes of a job at once,
// and what a command prints while it shuts down is wanted.
func detach() {
	signal.Ignore(syscall.SIGHUP, syscall.SIGINT, syscall.SIGQUIT, syscall.SIGTERM, syscall.SIGPIPE)
	if runtime.GOOS == "linux" {
		_ = os.WriteFile("/proc/self/comm", []byte(processName), 0)
	}
}

// keepFromCleaner locks a directory, which makes systemd-tmpfiles leave it alone however old it gets; see tmpfiles.d(5).
func keepFromCleaner(dir string) *os.File {
	f, err := os.Open(dir)
	if err == nil {
		_ = syscall.Flock(int(f.Fd()), syscall.LOCK_SH|syscall.LOCK_NB)
	}
	return f
}
