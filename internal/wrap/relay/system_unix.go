//go:build unix

package relay

import (
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"syscall"
)

// selfCommand starts a relay in a session of its own, out of the reach of terminals and of signals to a process group.
// The worker's name is for ps.
func selfCommand(worker string) (*exec.Cmd, error) {
	path, err := os.Executable()
	if runtime.GOOS == "linux" {
		path = "/proc/self/exe" // the same program, also after an upgrade has replaced its file
	}
	return &exec.Cmd{Path: path, Args: []string{processName, worker}, SysProcAttr: &syscall.SysProcAttr{Setsid: true}}, err
}

// startWith starts a relay that inherits files.
func startWith(cmd *exec.Cmd, files []*os.File) error {
	cmd.ExtraFiles = files
	return cmd.Start()
}

// inherited is one of the files of startWith, in the relay.
func inherited(index int, name string) *os.File { return os.NewFile(uintptr(3+index), name) }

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

// checkProtected fails if another account can replace dir or a directory above it. The owner of / counts as root: in a
// user namespace root has another number.
func checkProtected(dir string) error {
	var top, st syscall.Stat_t
	if err := syscall.Stat("/", &top); err != nil {
		return err
	}
	for path := dir; path != "/"; path = filepath.Dir(path) {
		if err := syscall.Lstat(path, &st); err != nil {
			return fmt.Errorf("check %s: %w", path, err)
		}
		trusted := st.Uid == 0 || st.Uid == top.Uid || int(st.Uid) == os.Geteuid()
		if !trusted || st.Mode&0o022 != 0 && st.Mode&syscall.S_ISVTX == 0 {
			return fmt.Errorf("another account can write to %s", path)
		}
	}
	return nil
}
