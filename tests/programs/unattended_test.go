//go:build integration && unix

package programs

import (
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

func TestBackgroundJobOutlivesTheWrapper(t *testing.T) {
	long.Costly(t) // each wrapper waits for 5 s of silence
	t.Parallel()
	const script = `nohup sh -c '` + awaitGoFile + `echo late; echo >>done' &`
	for wrapper, copies := range map[string]int{"exec": 1, "run -n 2": 2} {
		t.Run(wrapper, func(t *testing.T) {
			j := newJob(t)
			if wrapper == "exec" {
				j.startRemoteMaster()
			}
			j.write("job.sh", script)
			j.shell("logbraid " + wrapper + " -- sh job.sh >out 2>&1")
			j.write("go", "")
			harness.Until(t, "the background job to finish", func() bool { return len(j.read("done")) == copies })
			harness.Until(t, "its output", func() bool {
				if wrapper != "exec" { // the relay creates a buffer for the late output, which the next job delivers
					j.awaitBuffersReleased("logs")
					j.shell("logbraid run -- true")
				}
				return len(j.log().with("late")) == copies
			})
		})
	}
}

func TestPagerIsDisabledOnlyWithoutAUser(t *testing.T) {
	j := newJob(t, "PAGER=less", "GIT_PAGER=delta")
	command := []string{"--", "sh", "-c", `echo "$PAGER $GIT_PAGER" >pagers`}
	for _, c := range []struct {
		flags      string
		onTerminal bool
		want       string
	}{
		{"--tty", true, "less delta"},
		{"--tty -n 2", true, "cat cat"},
		{"--tty", false, "cat cat"},
		{"", false, "less delta"},
	} {
		args := j.logbraid(slices.Concat([]string{"run"}, strings.Fields(c.flags), command)...)
		if c.onTerminal {
			cmd, _ := j.onTerminal(args...)
			j.equal("error of run "+c.flags, cmd.Wait(), nil)
		} else {
			j.program(args...).WaitOK()
		}
		j.equal("pagers under run "+c.flags, j.read("pagers"), c.want+"\n")
	}
}
