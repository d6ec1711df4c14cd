//go:build unix

package process

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// A service manager passes the PID of the process that its sockets and watchdog are meant for; see sd_listen_fds(3) and
// sd_watchdog_enabled(3). A command's PID is known only after the fork, where Go cannot run our code. So this program
// restarts as a trampoline, which sets the variables and then execs the command:
//
//	logbraid-activate ERROR-FD VARIABLES PATH ARGV0 ARGS...
//
// A shell could do the same, but it changes argv[0] and the environment, and turns a failed start into an exit code.
const trampolineName = "logbraid-activate"

const (
	// errorPipeFDOffset keeps the error pipe above the descriptor numbers that os/exec overwrites between fork and exec.
	errorPipeFDOffset = 64
	// trampolineTimeout ends the wait for the error pipe if a concurrent child, such as an alert command, has inherited it.
	trampolineTimeout = 10 * time.Second
)

func init() {
	if len(os.Args) > 4 && os.Args[0] == trampolineName {
		trampoline(os.Args[1], strings.Fields(os.Args[2]), os.Args[3], os.Args[4:])
	}
}

// trampoline sets the variables to its PID and execs the command. It never returns. If the exec fails, it writes the errno
// to errorFD.
func trampoline(errorFD string, variables []string, path string, args []string) {
	fd, _ := strconv.Atoi(errorFD)
	syscall.CloseOnExec(fd)
	for _, name := range variables {
		_ = os.Setenv(name, strconv.Itoa(os.Getpid())) // the names are valid
	}
	errno, _ := errors.AsType[syscall.Errno](replaceProcess(path, args, os.Environ()))
	_, _ = syscall.Write(fd, []byte{byte(errno)})
	syscall.Exit(126)
}

// startWithActivation is like startGroup, for a command with a single copy. It also redirects the socket activation and watchdog
// variables from this process to the command. The sockets themselves are inherited.
func startWithActivation(cmd *exec.Cmd) (group, error) {
	variables := slices.DeleteFunc([]string{"LISTEN_PID", "WATCHDOG_PID"}, func(name string) bool {
		return !slices.Contains(cmd.Env, name+"="+strconv.Itoa(os.Getpid()))
	})
	if len(variables) == 0 {
		return startGroup(cmd)
	}
	err := startByTrampoline(cmd, variables)
	return group{cmd.Process}, err
}

// startByTrampoline starts cmd through the trampoline. It returns once the command itself is running, or with the error that
// a direct start would give.
func startByTrampoline(cmd *exec.Cmd, variables []string) error {
	self, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find own executable: %w", err)
	}
	r, w, err := os.Pipe()
	if err != nil {
		return fmt.Errorf("create error pipe: %w", err)
	}
	defer r.Close()
	// The child inherits the duplicate. ExtraFiles would use descriptor 3, which is the first activation socket.
	fd, err := unix.FcntlInt(w.Fd(), unix.F_DUPFD, int(w.Fd())+errorPipeFDOffset)
	_ = w.Close()
	if err != nil {
		return fmt.Errorf("duplicate error pipe: %w", err)
	}
	path, args := cmd.Path, cmd.Args
	cmd.Path, cmd.Args = self, append([]string{trampolineName, strconv.Itoa(fd), strings.Join(variables, " "), path}, args...)
	err = cmd.Start()
	cmd.Path, cmd.Args = path, args
	_ = syscall.Close(fd)
	if err != nil {
		return err
	}
	_ = r.SetReadDeadline(time.Now().Add(trampolineTimeout))
	errno, _ := io.ReadAll(r)
	if len(errno) == 0 {
		return nil
	}
	_ = cmd.Wait() // errno already has the result
	return &os.PathError{Op: "fork/exec", Path: path, Err: syscall.Errno(errno[0])}
}
