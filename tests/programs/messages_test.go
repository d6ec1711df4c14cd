//go:build integration && unix

package programs

import (
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

func TestHandlerErrorNamesTheFlagArgumentOrVariable(t *testing.T) {
	long.Costly(t)
	j := newScript(t)
	j.write("main.py", "import logbraid, sys\nlogbraid.setup_logging(dir='logs', handlers=sys.argv[1:])")
	// The first is refused with the settings, the second only when its file is opened.
	for _, url := range []string{"file://elsewhere/a.log", "file://logs/taken"} {
		for command, origin := range map[string]string{
			"logbraid run --handler $url -- true":                    "--handler",
			"logbraid collect --handler $url":                        "--handler",
			"LOGBRAID_HANDLERS=$url logbraid run -- true":            "LOGBRAID_HANDLERS",
			j.python("sys") + " main.py $url":                        "handlers",
			"LOGBRAID_HANDLERS=$url " + j.python("sys") + " main.py": "LOGBRAID_HANDLERS",
		} {
			_, stderr := j.shell("mkdir -p logs/taken; url=" + url + "; " + command + " || true")
			if want := " " + origin + `="` + url; !strings.Contains(stderr, want) {
				t.Errorf("%s: got %s, want %s in it", command, stderr, want)
			}
		}
	}
}

func TestTailPointsToLogs(t *testing.T) {
	j := newJob(t)
	code, stderr := j.shell("logbraid tail -f; echo $?")
	j.equal("exit code", code, "2")
	j.equal("stderr", stderr, `logbraid: unknown command "tail"; to follow the log, use: logbraid logs -f`)
}

func TestReadWithoutLogNamesItsArgument(t *testing.T) {
	long.Costly(t)
	j := newScript(t)
	j.write("main.py", "import logbraid\nlist(logbraid.read('logs'))")
	if _, stderr := j.shell(j.python("sys") + " main.py || true"); !strings.Contains(stderr, "; dir= names another directory") {
		t.Errorf("got %s, want the advice to use dir=", stderr)
	}
}

func TestOnlyFilesRepeatTheTaskOfADeath(t *testing.T) {
	long.Costly(t)
	j := newScript(t)
	j.write("main.py", "import logbraid, os\nlogbraid.setup_logging()\nwith logbraid.context(trial=41): os.kill(os.getpid(), 9)")
	j.shell("logbraid run -- " + j.python("sys") + " main.py || true")
	for command, repeats := range map[string]bool{
		"logbraid logs": false, "logbraid logs --json": true, "cat logs/app.log": true,
	} {
		if text, _ := j.shell(command); !strings.Contains(text, "trial") || strings.Contains(text, "contexts") != repeats {
			t.Errorf("%s: want the trial, and contexts: %v; got:\n%s", command, repeats, text)
		}
	}
}

func TestEndOfOutageIsStoredAsInfo(t *testing.T) {
	long.Costly(t)
	j := newScript(t)
	server := harness.StartServer(t, harness.ServerSpec{})
	j.write("main.py", `
import logbraid, select, sys
logbraid.setup_logging()
while not select.select([sys.stdin], [], [], 0.01)[0]: logbraid.debug("filtered")
`)
	server.Kill()
	j = j.withEnv("LOGBRAID_NATS_URL="+server.URL, "LOGBRAID_CLOSE_TIMEOUT=50ms", "XDG_STATE_HOME="+j.path("state"))
	logbraid := harness.Program(t, "logbraid")
	programs := []*harness.Process{
		j.program(j.python("sys"), "main.py"),
		j.program(logbraid, "run", "--", "cat"),
		j.program(logbraid, "exec", "--", "cat"),
	}
	awaitAll := func(text string) {
		for _, p := range programs {
			harness.Until(t, text, func() bool { return strings.Contains(p.Stderr(), text) })
		}
	}
	awaitAll("connection refused")
	server.Restart()
	awaitAll("the outage is over")
	var stderr string
	for _, p := range programs {
		p.CloseInput()
		p.Wait()
		stderr += p.Stderr()
	}
	j.write("stderr", stderr)
	stored, _ := j.shell(`unset LOGBRAID_NATS_URL LOGBRAID_CLOSE_TIMEOUT; logbraid run -q -- sh -c 'cat stderr >&2'; grep 'outage is over' logs/app.log`)
	if strings.Count(stored, "outage is over") != len(programs) || strings.Count(stored, " INFO ") != len(programs) {
		t.Errorf("want one record at info for each program, got:\n%s", stored)
	}
}
