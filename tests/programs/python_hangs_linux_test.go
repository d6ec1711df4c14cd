//go:build integration

package programs

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// A hang is a row of the table: where the log is, how the process of a hung trial was started, and what ends it.
type hang struct{ log, start, ending string }

var startMethods = []string{"fork", "spawn", "forkserver"}

func allHangs() (all []hang) {
	common := []string{"SIGINT", "caught", "SIGTERM", "SIGKILL", "handled", "exit", "daemon", "thread", "asyncio"}
	ofChild := slices.Concat(common, []string{"vanish", "crash"})
	endings := map[string][]string{"script": common, "osfork": ofChild, "subprocess": ofChild, "joblib": {"limit", "crash"}, "celery": {"limit", "crash"}}
	for _, method := range startMethods {
		endings[method] = slices.Concat(ofChild, []string{"limit", "terminate", "unreaped"})
	}
	for start := range endings {
		for _, ending := range endings[start] {
			all = append(all, hang{"dir", start, ending}, hang{"sent", start, ending})
			if start == "script" || strings.HasSuffix(start, "fork") {
				all = append(all, hang{"run", start, ending}, hang{"run-sent", start, ending})
			}
		}
	}
	return all
}

func TestPythonHangsAreLogged(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	hangs := []hang{{"run", "fork", "limit"}, {"dir", "osfork", "SIGKILL"}, {"dir", "script", "caught"}, {"dir", "fork", "daemon"}}
	if os.Getenv("CI") != "" {
		hangs = append(hangs, hang{"sent", "fork", "vanish"}, hang{"run", "spawn", "SIGINT"}, hang{"dir", "subprocess", "handled"}, hang{"dir", "osfork", "daemon"})
	}
	if long.Wanted() || os.Getenv("TEST_FULL") != "" {
		hangs = allHangs()
	}
	for _, h := range hangs {
		t.Run(h.log+"/"+h.start+"/"+h.ending, func(t *testing.T) { h.check(newScript(t)) })
	}
}

// want returns a pattern for each record that names the hung trial.
func (h hang) want() []string {
	const (
		cut     = `"warn".*"task cut short".*"logbraid_age_ms":\d+`
		stopped = cut + `.*"error":"stopped by its parent"`
		crashed = `"fatal".*"child process killed".*"SIGSEGV".*in hang`
		died    = `"error".*"child process died".*"logbraid_unreported":true`
	)
	reported := slices.Contains(startMethods, h.start)
	switch h.ending {
	case "exit", "daemon":
		return nil
	case "SIGINT":
		if h.start != "subprocess" { // which has not set up logging
			return []string{`"(warn|error)".*KeyboardInterrupt`}
		}
	case "SIGTERM", "SIGKILL":
		if h.start == "script" && !h.killsWrapper() {
			return []string{`"(warn|error)".*(died|ended by signal|command failed)`}
		}
	case "vanish":
		if reported {
			return []string{died, `"fatal".*"child process killed".*"SIGKILL"`}
		}
		return []string{died}
	case "crash":
		if reported {
			return []string{crashed, crashed}
		}
		return []string{crashed}
	case "terminate", "unreaped":
		return []string{stopped}
	case "asyncio":
		return []string{cut + `.*"error":"cancelled; it may have ended`}
	case "limit":
		if h.start == "celery" { // it sends TERM, and KILL if that takes over 0.1 s
			return []string{cut + "|" + died}
		}
		return []string{stopped}
	}
	return []string{cut}
}

func (h hang) killsWrapper() bool { return h.ending == "SIGKILL" && strings.HasPrefix(h.log, "run") }

func (h hang) launch(j *job, setup string, wrapper ...string) *harness.Process {
	_ = os.Remove(j.path("victim"))
	module := "sys"
	if h.start == "joblib" || h.start == "celery" {
		module = h.start
	}
	return j.program(append(wrapper, j.python(module), "-B", j.source("testdata/python/hangs.py"), setup, h.start, h.ending)...)
}

// variableOutput is what differs in faulthandler's report: thread IDs, and the module's own frames.
var variableOutput = regexp.MustCompile(`0x[0-9a-f]+|  File ".*/logbraid/.*", line \d+ in .*\n`)

func codeAndConsole(p *harness.Process) string {
	code := p.Wait()
	return variableOutput.ReplaceAllString(fmt.Sprint(code, "\n", p.Stdout(), p.Stderr()), "")
}

func (h hang) check(j *job) {
	alone, setup, wrapper := codeAndConsole(h.launch(j, "alone")), "dir", []string(nil)
	if strings.HasSuffix(h.log, "sent") {
		j.startRemoteMaster()
		setup = "nodir"
	}
	if strings.HasPrefix(h.log, "run") {
		wrapper = j.logbraid("run", "--quiet", "--")
	}
	naming := regexp.MustCompile(`.*"study".*\n`)
	await := func(n int) (lines []string) {
		harness.Until(j.T, fmt.Sprint(n, " records of the trial"), func() bool {
			lines = naming.FindAllString(j.read("logs/app.jsonl"), -1)
			return len(lines) >= n
		})
		return lines
	}
	p := h.launch(j, setup, wrapper...)
	if slices.Contains([]string{"vanish", "crash", "unreaped"}, h.ending) {
		await(1) // while the parent hangs
		j.write("go", "")
	}
	j.equal("exit code and console", codeAndConsole(p), alone)
	if h.killsWrapper() && h.log == "run" { // the master is gone too
		harness.Until(j.T, "a later start to deliver the relay's buffer", func() bool {
			j.program(append(wrapper, "true")...).WaitOK()
			return naming.MatchString(j.read("logs/app.jsonl"))
		})
	}
	harness.Until(j.T, "the end of the script's master", func() bool { return len(j.masters()) == 0 })

	want := h.want()
	got := await(len(want))
	j.equal(fmt.Sprint(got), len(got), len(want))
	for i, line := range got {
		j.equal(want[i]+" in "+line, regexp.MustCompile(want[i]).MatchString(line), true)
		j.equal("the hung trial alone in "+line, strings.Contains(line, `"trial":17`) && !strings.Contains(line, `"trial":16`), true)
		j.equal("the pid in "+line, strings.Contains(line, `"pid":`+j.read("victim")+",") || h.start == "script", true)
	}
}

// A healthy program gets nothing above info, apart from the stops that a time limit would cause too.
func TestHealthyProgramsGetNoHangWarning(t *testing.T) {
	t.Parallel()
	const stopped = `"task cut short".*"trial":17,.*"stopped by its parent"`
	const idle = "^$|" + stopped // an idle worker may exit before the pool's signal arrives
	quick := []string{
		"daemon process", "join with a timeout", "os._exit in a fork", "queue", "two forks", "busy pool at the exit",
	}
	for name, warning := range map[string]string{
		"finished pool": "", "idle terminate": "", "cancelled threads": "", "cancelled forks": "", "cancelled spawns": "",
		"daemon thread": "", "daemon thread in a child": "", "daemon thread at os._exit": "", "daemon process": "",
		"closed generator": "", "suspended generator": "", "suspended generator in a child": "", "cancelled tasks": "",
		"sys.exit": "", "sys.exit in a child": "", "sys.exit in a thread": "", "os._exit in a fork": "", "queue": "", "two forks": "",

		"leaving a busy pool": stopped, "terminating a busy pool": stopped, "busy pool at the exit": stopped,
		"join with a timeout": stopped, "join with no time left": stopped,
		"join under a fork server": stopped, "join until an alarm": stopped,
		"daemon thread in a pool": idle, "suspended generator in a pool": idle, "handled TERM": `"task cut short".*"trial":17,`,
	} {
		for _, log := range []string{"dir", "run"} {
			if log == "run" && name == "two forks" {
				continue // the wrapper leaves a daemon's records to the next start
			}
			t.Run(log+"/"+name, func(t *testing.T) {
				switch isQuick := slices.Contains(quick, name); {
				case log != "dir" && !isQuick:
					long.Full(t)
				case log != "dir" || !isQuick:
					long.Costly(t)
				}
				j := newScript(t)
				command := []string{j.python("sys"), "-B", j.source("testdata/python/healthy.py"), name}
				if log == "run" {
					command = j.logbraid(append([]string{"run", "--"}, command...)...)
				}
				j.program(command...).WaitOK()
				harness.Until(t, "the end of the script's master", func() bool { return len(j.masters()) == 0 })
				all := j.read("logs/app.jsonl")
				got := regexp.MustCompile(`"level":"(warn|error|fatal)".*\n`).FindAllString(all, -1)
				allowed := 0
				if warning != "" {
					allowed = 1
				}
				if len(got) > allowed {
					t.Fatalf("got %d warnings, want at most %d:\n%s", len(got), allowed, all)
				}
				j.equal(warning+" in "+all, regexp.MustCompile(warning).MatchString(strings.Join(got, "")), true)
				j.equal("an end in "+all, strings.Contains(all, `"logbraid job ended"`), true)
				j.equal("the daemon's record in "+all, strings.Contains(all, `"detached"`), name == "two forks")
			})
		}
	}
}
