//go:build integration && unix

package programs

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
)

// atPrompt types "sh job.sh" behind a wrapper into an interactive shell, and returns when the script has printed 42.
func (j *job) atPrompt(wrapper []string, script string) (*exec.Cmd, *harness.Terminal) {
	j.write("job.sh", script)
	shell, terminal := j.onTerminal(j.tool("bash"), "--norc", "--noediting", "-i")
	terminal.Press(strings.Join(wrapper, " ") + " sh job.sh\n")
	terminal.WaitFor("42\r\n")
	return shell, terminal
}

func TestShellJobControl(t *testing.T) {
	t.Parallel()
	for _, flag := range []string{"--quiet", "--tty"} {
		t.Run(flag, func(t *testing.T) {
			j := newJob(t)
			shell, terminal := j.atPrompt(j.logbraid("run", flag, "--"), `echo $((6*7)); read a; echo "got $a"; exit 5`)
			terminal.Press("\x1a")
			terminal.WaitFor("Stopped")
			terminal.Press("echo $((7*8)) back; fg; exit\n")
			terminal.WaitFor("56 back")
			terminal.Press("it\n")
			terminal.WaitFor("got it")
			_ = shell.Wait()
			j.equal("exit status", shell.ProcessState.ExitCode(), 5)
		})
	}
}
