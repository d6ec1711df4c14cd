package process

import (
	"os"
	"os/exec"
	"os/signal"
	"syscall"

	"golang.org/x/sys/windows"
)

// StopSignals end the program. Go reports a console that is closed, a logoff and a shutdown as SIGTERM, and the system ends
// the process some seconds later. The console brings each to every process that is attached to it, so the children have it
// already.
var StopSignals = []os.Signal{os.Interrupt, syscall.SIGTERM}

// request ends what a child has left behind: a process cannot be asked to end here.
var request = os.Kill

type signals struct{ c chan os.Signal }

func catchSignals() *signals {
	s := &signals{make(chan os.Signal, 16)}
	signal.Notify(s.c, StopSignals...)
	return s
}

func (*signals) catchIgnored(bool) {}

func (*signals) wasIgnored(os.Signal) bool { return false }

func (*signals) asksToEnd(os.Signal) bool { return true }

func forGroup(os.Signal) bool { return true }

func suspendOn(os.Signal) {}

func hungUp(*os.ProcessState) bool { return false }

// endedBy reports whether a process has ended as one does of sig.
func endedBy(sig os.Signal, st *os.ProcessState) bool {
	return windows.NTStatus(st.ExitCode()) == windows.STATUS_CONTROL_C_EXIT || st.ExitCode() == SignalCode(sig)
}

// lookPath finds a program in this process's PATH.
func lookPath(name string, _ []string) (string, error) { return exec.LookPath(name) }

func execvp(cmd *exec.Cmd) error { return cmd.Start() }

// replaceProcess does nothing, since Windows cannot.
func replaceProcess(string, []string) error { return nil }

// ExitCode is the child's own.
func ExitCode(st *os.ProcessState) int { return st.ExitCode() }

// SignalCode is what a shell elsewhere shows for Ctrl-C.
func SignalCode(os.Signal) int { return 130 }

// SignalName is the signal as people write it.
func SignalName(sig os.Signal) string { return sig.String() }

// startSingle is startGroup: Windows has no socket activation.
func startSingle(cmd *exec.Cmd) (group, error) { return startGroup(cmd) }
