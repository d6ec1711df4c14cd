//go:build integration

package programs

import (
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/natsserver"
)

func TestBestEffortRunsWithoutALog(t *testing.T) {
	j := newJob(t)
	j.write("file", "")
	j.executable("plain", `read line; echo "got $line $1"; exit 7\n`)
	for flags, want := range map[string]string{
		"--dir file/logs":               "2",
		"--dir file/logs --best-effort": "got it arg\n7",
		"--nats-url nats://127.0.0.1:1 --buffer-dir file/buffer --best-effort": "got it arg\n7",
	} {
		stdout, stderr := j.shell(`echo it | logbraid run ` + flags + ` -- ./plain arg; echo $?`)
		j.equal(flags+": "+stderr, stdout, want)
		if want != "2" {
			j.equal(stderr, strings.HasPrefix(stderr, "logbraid: running the command without a log: ") && !strings.Contains(stderr, "\n"), true)
		}
	}
	stdout, _ := j.shell(`logbraid run --dir file/logs --best-effort -n 2 -- sh -c 'echo copy; exit 5'; echo $?
		logbraid run --dir file/logs --best-effort -- no-such-program; echo $?`)
	j.equal("copies, and no command", stdout, "copy\ncopy\n5\n127")
}

func TestBestEffortNamesEachCopy(t *testing.T) {
	j := newJob(t, "LOGBRAID_WORKER=given", "URL="+natsserver.Start(t, nil).ClientURL())
	for flags, want := range map[string]string{
		"--dir /dev/null":                                        "w1",
		"--dir /dev/null -n 3":                                   "w1\nw2\nw3",
		"--nats-url $URL -n 3":                                   "w1\nw2\nw3",
		"--nats-url $URL --buffer-dir /dev/null/x":               "given",
		"--nats-url $URL --buffer-dir /dev/null/x --worker load": "load",
	} {
		stdout, stderr := j.shell(`logbraid run --best-effort ` + flags + ` -- printenv LOGBRAID_WORKER | sort`)
		j.equal(flags+": "+stderr, stdout, want)
	}
}

// A copy with another name could not publish with the outer master's token.
func TestBestEffortKeepsTheNameFromAnOuterMaster(t *testing.T) {
	j := newJob(t)
	stdout, stderr := j.shell(`logbraid run -- logbraid run --best-effort --dir /dev/null -n 2 -- printenv LOGBRAID_WORKER`)
	j.equal(stderr, stdout, "w1\nw1")
}

func TestBestEffortForwardsSignals(t *testing.T) {
	j := newJob(t)
	for _, sig := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGUSR1} {
		p := j.program(harness.Program(t, "logbraid"), "run", "--best-effort", "--dir", "/dev/null", "-n", "2", "--",
			"sh", "-c", `trap 'echo stopped; exit 9' INT TERM USR1; echo up; while sleep 0.02; do :; done`)
		harness.Until(t, "both copies", func() bool { return p.Stdout() == "up\nup" })
		p.Signal(sig)
		j.equal("exit code after "+sig.String(), p.Wait(), 9)
		j.equal("output", p.Stdout(), "up\nup\nstopped\nstopped")
	}
}

func TestFullDiskStopsNoCommand(t *testing.T) {
	j := newJob(t)
	j.shell("mkdir logs")
	if err := syscall.Mount("tmpfs", j.path("logs"), "tmpfs", 0, "size=8m"); err != nil {
		t.Skip("cannot mount a small disk:", err)
	}
	t.Cleanup(func() { syscall.Unmount(j.path("logs"), syscall.MNT_DETACH) })
	stdout, stderr := j.shell(`logbraid run -q -- true; cat /dev/zero >logs/filler
		logbraid run -q -- echo refused; echo $?; cat /dev/zero >>logs/filler
		logbraid run -q --best-effort -- sh -c 'rm logs/filler; echo cleaned'; echo $?`)
	j.equal(stderr, stdout, "1\ncleaned\n0")
}

// The timeouts of these tests are minutes, so each wait for the master would look like a hang.
func TestSuspendedMasterDelaysNoStart(t *testing.T) {
	j := newJob(t)
	first := j.printer("a")
	j.jobID("a")
	first.Pause()
	second := j.printer("b")
	id := j.jobID("b")
	second.Send("2")
	harness.Until(t, "the rows", func() bool { return j.printedRows("b") == 2 })
	j.equal("warnings", second.Stderr(), "")
	jobs := j.jobs()
	j.equal("the job exists", len(jobs) == 2 && jobs[1].ID == id && jobs[1].Status == "running", true)

	stdout, stderr := j.shell(`LOGBRAID_CLOSE_TIMEOUT= logbraid run -q --best-effort -- sh -c 'echo late; exit 4'; echo $?`)
	j.equal("third job", stdout+" "+stderr, "late\n4 logbraid: 1 record left in the buffer for the master of the log directory")
	first.Continue()
	j.await(1, "late")
	j.await(1, "worker failed")
	j.finish(second, "b")
	j.finish(first, "a")
	var got []string
	for _, listed := range j.jobs() {
		got = append(got, listed.brief())
	}
	j.equal("statuses", strings.Join(got, ", "), "ok, ok, failed 4")
	j.shell("logbraid verify")
}

func TestArgumentsAreLoggedOnlyWithLogArgs(t *testing.T) {
	j := newJob(t)
	j.write("load.sh", "")
	j.shell(`logbraid run -- sh load.sh --key secret`)
	stdout, _ := j.shell(`grep -rl secret logs; logbraid run --log-args -- sh load.sh --key 'a b'; cat logs/.logbraid/.gitignore`)
	j.equal("files with the secret, and what git ignores", stdout, "*")
	jobs := j.jobs()
	j.equal("commands", jobs[0].Command+"|"+jobs[1].Command, "sh load.sh|sh load.sh --key 'a b'")
}
