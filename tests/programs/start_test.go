//go:build integration && unix

package programs

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

func (j *job) executable(name, text string) {
	j.Helper()
	// A shell writes it: a file that this process has open for writing can be held by a concurrent fork, and not be run.
	j.program("sh", "-c", `mkdir -p "$(dirname "$0")" && printf "$1" >"$0" && chmod +x "$0"`, name, text).WaitOK()
}

func TestCommandsStartAsUnderExecvp(t *testing.T) {
	j := newJob(t)
	j.executable("plain", `echo "plain $*"\n`)
	j.executable("second/tool", `#!/bin/sh\necho second\n`)
	j.write("first/tool", "#!/bin/sh\necho first\n")
	j.executable("foreign", `\177ELF\0\0\necho ran\n`)
	stdout, stderr := j.shell(`run=$(command -v logbraid)
		PATH=.:$PATH logbraid run -q -- plain 'a  b'
		PATH=$PATH: logbraid run -q --tty -- plain empty </dev/null
		PATH=first:second:$PATH logbraid run -q -- tool
		(unset PATH; "$run" run -q -- echo unset)
		logbraid run -q -- ./foreign; echo $?`)
	j.equal("output "+stderr, stdout, "plain a  b\nplain empty\nsecond\nunset\n126")
}

func TestFailedStartIsLogged(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		elsewhere      bool
		wrapper        []string
		badInterpreter int
	}{
		"run":           {false, []string{"logbraid", "run"}, 126},
		"embedded":      {false, []string{"embedded"}, 1},
		"run elsewhere": {true, []string{"logbraid", "run"}, 126},
		"exec":          {true, []string{"collector", "exec"}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			j, msg := newJob(t), "worker failed to start"
			if c.elsewhere {
				j.startRemoteMaster()
				msg = "command failed to start"
			}
			j.write("data", "")
			j.executable("orphan", `#!/no/such/interpreter\n`)
			for command, code := range map[string]int{"no-such-program": 127, "./data": 126, "./orphan": c.badInterpreter} {
				p := j.program(slices.Concat([]string{harness.Program(t, c.wrapper[0])}, c.wrapper[1:], []string{"--fields", "shard=3", "--", command})...)
				j.equal(command+": exit code", p.Wait(), code)
				j.equal("errors in "+p.Stderr(), strings.Count(p.Stderr(), "exec"), strings.Count(lastLine(p.Stderr()), "exec"))
				j.equal(fmt.Sprint(command, " in ", j.log()), slices.ContainsFunc(j.log(), func(r record) bool {
					return r.Msg == msg && r.Level == "error" && strings.Contains(r.Error, command) && r.has(`"shard"`)
				}), true)
			}
		})
	}
}

func lastLine(text string) string {
	text = strings.TrimSpace(text)
	return text[strings.LastIndexByte(text, '\n')+1:]
}

func TestExitRecordHasSameLevelAtEveryDestination(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	for name, c := range map[string]struct {
		elsewhere bool
		wrapper   string
		want      string
	}{
		"run":           {false, "run", "error worker failed|fatal worker killed|warn worker ended by signal"},
		"run elsewhere": {true, "run", "error command failed|fatal command failed|warn command failed"},
		"exec":          {true, "exec", "error command failed|error command failed|error command failed"},
	} {
		t.Run(name, func(t *testing.T) {
			j := newJob(t)
			if c.elsewhere {
				j.startRemoteMaster()
			}
			for _, script := range []string{"exit 7", "kill -KILL $$", "kill -TERM $$"} {
				j.program(j.logbraid(c.wrapper, "--", "sh", "-c", script)...).Wait()
			}
			var got []string
			all := j.log()
			for _, r := range all {
				got = append(got, r.Level+" "+r.Msg)
			}
			j.equal("records", strings.Join(got, "|"), c.want)
			j.equal(fmt.Sprint("signals in ", all), !all[0].has("signal") && all[1].has(`"signal":"SIGKILL"`) && all[2].has(`"signal":"SIGTERM"`), true)
		})
	}
}

func TestDaemonDoesNotBlockCommandSubstitution(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	for name, c := range map[string]struct{ flags, daemon, streams string }{
		"stderr kept":     {"", `exec >&-; ` + awaitGoFile + `echo late >&2`, `2>other`},
		"stdout kept":     {"", `exec 2>&-; ` + awaitGoFile + `echo late`, `2>&1 >other`},
		"stdout unlogged": {"--no-log-stdout", `exec >&-; ` + awaitGoFile + `echo late >&2`, `2>other`},
		"closed later":    {"", `until [ -e left ] || ! [ -d "$PWD" ]; do sleep 0.02; done; exec >&-; ` + awaitGoFile + `echo late >&2`, `2>other`},
	} {
		t.Run(name, func(t *testing.T) {
			j := newJob(t)
			j.write("start.sh", "("+c.daemon+") &\necho early; echo early >&2")
			stdout, _ := j.shell(`got=$(logbraid run -q ` + c.flags + ` -- sh start.sh ` + c.streams + `; : >left); echo "$got"`)
			j.equal("output", stdout, "early")
			j.write("go", "")
			harness.Until(t, "the daemon's line", func() bool { return j.read("other") == "early\nlate\n" })
			j.deliverAll()
		})
	}
}

// The relay has used up the close timeout. The ending is kept for the next start.
func TestExitRecordIsKeptWhileMasterIsSuspended(t *testing.T) {
	j := newJob(t)
	master := j.startRemoteMaster()
	master.Pause()
	p := j.program(j.logbraid("run", "--close-timeout", "200ms", "--", "sh", "-c", "echo last; exit 7")...)
	j.equal("exit code", p.Wait(), 7)
	j.equal("report "+p.Stderr(), strings.Contains(p.Stderr(), "2 records not delivered yet; the next start sends them from "), true)
	master.Continue()
	j.await(1, "last")
	j.await(1, "command failed")
}
