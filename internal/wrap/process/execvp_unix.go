//go:build unix

package process

import (
	"bytes"
	"cmp"
	"errors"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
)

// defaultPath is where execvp(3) searches if PATH is not set.
const defaultPath = "/bin:/usr/bin"

// lookPath finds a program as execvp(3) does. Unlike [exec.LookPath] it accepts relative entries in PATH.
func lookPath(name string, env []string) (string, error) {
	if strings.Contains(name, "/") {
		return exec.LookPath(name)
	}
	dirs := defaultPath
	for _, variable := range env {
		if value, ok := strings.CutPrefix(variable, "PATH="); ok {
			dirs = value
		}
	}
	for dir := range strings.SplitSeq(dirs, ":") {
		if path, err := exec.LookPath(cmp.Or(dir, ".") + "/" + name); err == nil {
			return path, nil
		}
	}
	return "", &exec.Error{Name: name, Err: exec.ErrNotFound}
}

// startWithShellFallback starts cmd. A script without "#!" runs under /bin/sh.
func startWithShellFallback(cmd *exec.Cmd) error {
	err := cmd.Start()
	if !errors.Is(err, syscall.ENOEXEC) || !isText(cmd.Path) {
		return err
	}
	*cmd = exec.Cmd{ // a Cmd can be started only once
		Path: "/bin/sh", Args: slices.Concat([]string{"/bin/sh", cmd.Path}, cmd.Args[1:]), Env: cmd.Env,
		Stdin: cmd.Stdin, Stdout: cmd.Stdout, Stderr: cmd.Stderr, SysProcAttr: cmd.SysProcAttr,
	}
	return cmd.Start()
}

// replaceProcess is execvp without a fork. It returns only on failure, with the error that starting a child would give.
func replaceProcess(path string, args, env []string) error {
	err := syscall.Exec(path, args, env)
	if errors.Is(err, syscall.ENOEXEC) && isText(path) {
		err = syscall.Exec("/bin/sh", slices.Concat([]string{"/bin/sh", path}, args[1:]), env)
	}
	return &os.PathError{Op: "fork/exec", Path: path, Err: err}
}

// isText reports whether a file is a script rather than a binary for another platform. Like a shell, it checks that the
// first line has no NUL.
func isText(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	head := make([]byte, 128)
	n, _ := f.Read(head)
	line, _, _ := bytes.Cut(head[:n], []byte("\n"))
	return bytes.IndexByte(line, 0) < 0
}
