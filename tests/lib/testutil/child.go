package testutil

import (
	"bufio"
	"errors"
	"io"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"
)

// A Child is a process whose standard output a test reads line by line.
type Child struct {
	Cmd   *exec.Cmd
	Stdin io.WriteCloser

	t      testing.TB
	stdout *bufio.Reader
}

// Self returns a command that runs the test binary, with env added to the environment.
func Self(env ...string) *exec.Cmd {
	cmd := exec.Command(Value(os.Executable()))
	cmd.Env = append(os.Environ(), env...)
	return cmd
}

// Build builds a main package as the file program, and returns its path. args are build flags, followed by the package.
func Build(t testing.TB, program string, args ...string) string {
	t.Helper()
	// Unlike "go build", "go run" keeps the executable in the build cache, which saves linking it next time.
	command := slices.Concat([]string{"run", "-exec=cp"}, args, []string{program})
	if runtime.GOOS == "windows" { // it has no cp
		program += ".exe"
		command = append([]string{"build", "-o", program}, args...)
	}
	if out, err := exec.Command("go", command...).CombinedOutput(); err != nil {
		t.Fatalf("build %v: %v\n%s", args, err, out)
	}
	Must(t, CacheInHugePages(program))
	return program
}

// CacheInHugePages replaces an executable with a copy written in blocks of 2 MiB, which Linux can cache and map as huge pages.
// A large program then starts in a quarter less time than as the linker wrote it. Another process does the writing: a descriptor
// of this one could leak into a concurrent fork, and exec would fail with ETXTBSY.
func CacheInHugePages(program string) error {
	next := program + ".copy"
	if runtime.GOOS != "linux" || exec.Command("dd", "if="+program, "of="+next, "bs=2M").Run() != nil {
		return os.RemoveAll(next)
	}
	return errors.Join(os.Chmod(next, 0o755), os.Remove(program), os.Rename(next, program)) // ext4 flushes a file that replaces another
}

// Start starts cmd, and kills it when the test ends.
func Start(t testing.TB, cmd *exec.Cmd) *Child {
	t.Helper()
	stdin, stdout := Value(cmd.StdinPipe()), Value(cmd.StdoutPipe())
	Must(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Process.Kill(); _ = cmd.Wait() })
	return &Child{Cmd: cmd, Stdin: stdin, t: t, stdout: bufio.NewReader(stdout)}
}

// Line returns the next line of output, without surrounding space.
func (c *Child) Line() string {
	c.t.Helper()
	defer c.watchdog().Stop()
	line, err := c.stdout.ReadString('\n')
	if err != nil {
		c.t.Fatalf("read the child's output: %v (got %q)", err, line)
	}
	return strings.TrimSpace(line)
}

// Rest returns the lines up to the end of the output. Call it before Wait.
func (c *Child) Rest() (lines []string) {
	defer c.watchdog().Stop()
	for scanner := bufio.NewScanner(c.stdout); scanner.Scan(); {
		lines = append(lines, scanner.Text())
	}
	return lines
}

// Kill kills the process, without waiting for it.
func (c *Child) Kill() {
	c.t.Helper()
	Must(c.t, c.Cmd.Process.Kill())
}

// Wait waits for the process to exit.
func (c *Child) Wait() *os.ProcessState {
	defer c.watchdog().Stop()
	_ = c.Cmd.Wait()
	return c.Cmd.ProcessState
}

// watchdog fails the test and kills the process after Timeout, which ends the caller's wait.
func (c *Child) watchdog() *time.Timer {
	return time.AfterFunc(Timeout, func() {
		c.t.Errorf("%v hangs", c.Cmd)
		_ = c.Cmd.Process.Kill()
	})
}
