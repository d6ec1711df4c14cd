//go:build integration

package programs

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
)

// aloneAndWrapped runs a test without logbraid, and with it.
func aloneAndWrapped(t *testing.T, test func(j *job, wrapper []string)) {
	t.Parallel()
	t.Run("alone", func(t *testing.T) { test(newJob(t), nil) })
	t.Run("wrapped", func(t *testing.T) {
		j := newJob(t)
		test(j, j.logbraid("run", "--quiet", "--"))
	})
}

func TestCtrlZHandlerKeepsTheTerminal(t *testing.T) {
	aloneAndWrapped(t, func(j *job, wrapper []string) {
		// The loop never blocks: a shell can miss a trap that comes right before it blocks.
		shell, terminal := j.atPrompt(wrapper, `trap 'echo sure; read a; read b; echo "got $a $b"; kill -STOP $$; back=1' TSTP
			echo $((6*7)); until [ "$back" ] || ! [ -e job.sh ]; do :; done; exit 5`)
		terminal.Press("\x1a")
		terminal.WaitFor("sure")
		terminal.Press("one\ntwo\n")
		terminal.WaitFor("got one two")
		terminal.WaitFor("Stopped")
		terminal.Press("fg; exit\n")
		_ = shell.Wait()
		j.equal("exit status", shell.ProcessState.ExitCode(), 5)
	})
}

func TestIgnoredCtrlZStopsNothing(t *testing.T) {
	aloneAndWrapped(t, func(j *job, wrapper []string) {
		shell, terminal := j.atPrompt(wrapper, `trap '' TSTP; echo $((6*7)); read a; echo "got $a"; exit 5`)
		terminal.Press("\x1ait\n")
		terminal.WaitFor("got it")
		terminal.Press("echo status=$?; exit\n")
		terminal.WaitFor("status=5")
		_ = shell.Wait()
	})
}

func TestSIGTSTPToWrapperSuspendsCommand(t *testing.T) {
	j := newJob(t)
	shell, terminal := j.atPrompt(j.logbraid("run", "--quiet", "--"),
		`echo $$ $PPID >pids; echo $((6*7)); until [ -e go ] || ! [ -e job.sh ]; do :; done; echo $((7*8)) back`)
	var command, wrapper int
	_, err := fmt.Sscan(j.read("pids"), &command, &wrapper)
	j.equal("pids", err, nil)
	j.equal("TSTP", syscall.Kill(wrapper, syscall.SIGTSTP), nil)
	terminal.WaitFor("Stopped")
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", command))
	j.equal("stopped: "+string(stat), strings.Contains(string(stat), ") T "), true)

	j.write("go", "")
	j.equal("CONT", syscall.Kill(wrapper, syscall.SIGCONT), nil)
	terminal.WaitFor("56 back")
	terminal.Press("wait; exit 5\n")
	_ = shell.Wait()
	j.equal("exit status", shell.ProcessState.ExitCode(), 5)
	j.equal("log", j.log().messages(), "42|56 back")
}
