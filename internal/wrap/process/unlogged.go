package process

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
)

// LookPath returns the path of the command's program. It fails with the same error as [Supervisor.Start].
func (c Command) LookPath() (string, error) {
	path, err := lookPath(c.Args[0], c.Env)
	if err != nil {
		return "", fmt.Errorf("run command: %w", err)
	}
	return path, nil
}

// RunUnlogged runs copies of a command without logging, and returns the first nonzero exit code. On Unix a single copy replaces
// this process, so the call returns only on error.
func RunUnlogged(command Command, copies int) (code int, err error) {
	path, err := command.LookPath()
	if err != nil {
		return 0, err
	}
	if copies == 1 {
		if err := replaceProcess(path, command.Args); err != nil {
			return 0, fmt.Errorf("start %s: %w", command.Args[0], err)
		}
	}
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, StopSignals...)
	var started []*exec.Cmd
	for range copies {
		cmd := &exec.Cmd{Path: path, Args: command.Args, Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr}
		err = startWithShellFallback(cmd)
		if err != nil {
			err = fmt.Errorf("start %s: %w", command.Args[0], err)
			break
		}
		started = append(started, cmd)
	}
	go func() {
		for sig := range stop {
			for _, cmd := range started {
				if !isGroupSignal(sig) { // the terminal sends group signals to the copies directly
					_ = cmd.Process.Signal(sig) // it may have exited
				}
			}
		}
	}()
	for _, cmd := range started {
		_ = cmd.Wait() // ProcessState has the result
		code = cmp.Or(code, ExitCode(cmd.ProcessState))
	}
	return code, err
}
