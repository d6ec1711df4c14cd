package process

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
)

// LookPath returns the path of the command's program. It fails with the same error as [Supervisor.Start].
func (c Command) LookPath() (string, error) {
	path, err := lookPath(c.Args[0], c.Env)
	if err != nil {
		return "", fmt.Errorf("run command: %w", err)
	}
	return path, nil
}

// RunUnlogged runs a copy of a command for each worker's name, without logging, and returns the first nonzero exit code. A name
// may be "". On Unix a single copy replaces this process, so the call returns only on error.
func RunUnlogged(command Command, workers []string) (code int, err error) {
	path, err := command.LookPath()
	if err != nil {
		return 0, err
	}
	if len(workers) == 1 {
		if err := replaceProcess(path, command.Args, withWorkerName(os.Environ(), workers[0])); err != nil {
			return 0, fmt.Errorf("start %s: %w", command.Args[0], err)
		}
	}
	signals := catchSignals()
	var probe signalProbe
	probe.start(true) // the copies stay in our process group
	defer probe.stop()
	probe.waitReady()
	var started []*exec.Cmd
	for _, name := range workers {
		cmd := &exec.Cmd{Path: path, Args: command.Args, Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr}
		cmd.Env = withWorkerName(os.Environ(), name)
		err = startWithShellFallback(cmd)
		if err != nil {
			err = fmt.Errorf("start %s: %w", command.Args[0], err)
			break
		}
		started = append(started, cmd)
	}
	signals.catchRemaining(true)
	return awaitCopies(started, signals, &probe), err
}

// awaitCopies returns the first nonzero exit code. Meanwhile it forwards the signals that have not reached the copies too.
func awaitCopies(copies []*exec.Cmd, signals *signalCatcher, probe *signalProbe) int {
	exited := make(chan int)
	go func() {
		code := 0
		for _, cmd := range copies {
			_ = cmd.Wait() // ProcessState has the result
			code = cmp.Or(code, ExitCode(cmd.ProcessState))
		}
		exited <- code
	}()
	for {
		select {
		case code := <-exited:
			return code
		case sig := <-signals.incoming:
			sentToAll := probe.gotToo(sig, func() bool { return len(signals.incoming) <= maxSignalBacklog })
			for _, cmd := range copies {
				if !sentToAll || !probe.standsFor(cmd.Process) {
					_ = cmd.Process.Signal(sig) // it may have exited
				}
			}
		}
	}
}

// withWorkerName sets the worker's name in env, unless that is "". It leaves no duplicate, since execve would pass on both.
func withWorkerName(env []string, name string) []string {
	if name == "" {
		return env
	}
	const prefix = "LOGBRAID_WORKER="
	env = slices.DeleteFunc(env, func(entry string) bool { return strings.HasPrefix(entry, prefix) })
	return append(env, prefix+name)
}
