//go:build integration

package programs

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// A death is a row of the table: where the log is, who starts the process, and how that ends.
type death struct{ log, pool, ending string }

// childRecords are the level, message and first fields of each ending's record. The other endings have none.
var childRecords = map[string][3]string{
	"segfault": {"fatal", "child process killed", `"signal":"SIGSEGV","study"`},
	"abort":    {"fatal", "child process killed", `"signal":"SIGABRT","study"`},
	"SIGKILL":  {"fatal", "child process killed", `"signal":"SIGKILL","study"`},
	"oom":      {"fatal", "child process killed", `"signal":"SIGKILL","oom_kills":`},
	"SIGTERM":  {"warn", "child process ended by signal", `"signal":"SIGTERM","study"`},
	"os._exit": {"error", "child process failed", `"exit_status":7,"study"`},
	"sys.exit": {"error", "child process failed", `"exit_status":7,"study"`},
	"raise":    {"error", "", `KeyError: 7`},
}

func allDeaths() (all []death) {
	pools := []string{"joblib", "script"}
	for _, method := range []string{"fork", "spawn", "forkserver"} {
		pools = append(pools, "process-"+method, "pool-"+method, "executor-"+method)
	}
	for i, pool := range pools {
		endings := []string{"segfault", "abort", "SIGKILL", "oom", "SIGTERM", "os._exit", "clean"}
		switch {
		case pool == "script":
			endings = append(endings, "raise")
		case strings.HasPrefix(pool, "process"):
			endings = append(endings, "raise", "sys.exit", "terminate", "kill")
		default:
			endings = append(endings, "terminate")
		}
		for k, ending := range endings {
			all = append(all, death{"dir", pool, ending})
			for n, log := range []string{"run", "sent", "run-sent"} {
				if pool == "script" || (i+k)%3 == n {
					all = append(all, death{log, pool, ending})
				}
			}
		}
	}
	return all
}

func TestPythonDeathsAreLogged(t *testing.T) {
	t.Parallel()
	deaths := []death{{"dir", "executor-fork", "segfault"}, {"run", "process-spawn", "raise"}, {"dir", "script", "segfault"}, {"run", "script", "SIGKILL"},
		{"dir", "script", "os._exit"}}
	if os.Getenv("CI") != "" {
		deaths = append(deaths, death{"dir", "joblib", "SIGKILL"}, death{"sent", "pool-forkserver", "os._exit"}, death{"dir", "process-fork", "kill"},
			death{"run", "executor-spawn", "SIGTERM"}, death{"run", "script", "raise"}, death{"dir", "script", "raise"}, death{"dir", "process-fork", "oom"})
	}
	if long.Wanted() || os.Getenv("TEST_FULL") != "" {
		deaths = allDeaths()
	}
	for _, d := range deaths {
		t.Run(d.log+"/"+d.pool+"/"+d.ending, func(t *testing.T) { d.check(newScript(t)) })
	}
}

// run runs deaths.py, and returns its exit code and console.
func (d death) run(j *job, setup string, wrapper ...string) string {
	_, _ = os.Remove(j.path("victim")), os.Remove(j.path("sibling"))
	python := j.python(map[bool]string{true: "joblib", false: "sys"}[d.pool == "joblib"])
	command := append(wrapper, python, "-B", j.source("testdata/python/deaths.py"), setup, d.pool, d.ending)
	if d.ending == "oom" {
		command = append([]string{"sh", "-c", `echo $$ >"$0" && exec "$@"`, memoryCgroup(j.T, "400M")}, command...)
	}
	p := j.program(command...)
	code := p.Wait()
	return fmt.Sprint(code, "\n", p.Stdout(), p.Stderr())
}

func (d death) check(j *job) {
	alone, setup, wrapper := d.run(j, "alone"), "dir", []string(nil)
	if strings.HasSuffix(d.log, "sent") {
		j.startRemoteMaster()
		setup = "nodir"
	}
	if strings.HasPrefix(d.log, "run") {
		wrapper = j.logbraid("run", "--quiet", "--")
	}
	j.equal("exit code and console", d.run(j, setup, wrapper...), alone)

	want, dies := childRecords[d.ending]
	if d.pool == "script" && dies && d.ending != "raise" {
		want = d.scriptRecord(want)
	}
	var got records
	harness.Until(j.T, "the record", func() bool {
		got = nil
		for line := range strings.Lines(j.read("logs/app.jsonl")) {
			if r := (record{line: []byte(line)}); strings.HasSuffix(line, "\n") && !r.has(`"level":"info"`) && !d.alsoLogged(r) {
				got = append(got, r)
			}
		}
		return len(got) > 0 || !dies
	})
	j.equal("a secret in the log", strings.Contains(j.read("logs/app.jsonl"), "s3cret"), false)
	if !dies {
		j.equal(fmt.Sprint(got), len(got), 0)
		return
	}
	j.equal(fmt.Sprint(got), len(got), 1)
	parts := []string{`"level":"` + want[0], `"msg":"` + want[1], want[2], `"study":"a","token":"***","trial":17`}
	if want[1] != "logbraid job died" { // the job's start has it
		parts = append(parts, `"pid":`+j.read("victim")+",")
	}
	for _, part := range parts {
		j.equal(part+" in "+got[0].String(), got[0].has(part), true)
	}
	if d.ending == "raise" {
		return
	}
	j.equal("a stack in "+got[0].String(), got[0].has("in end"), d.ending == "segfault" || d.ending == "abort")
	p := j.program(j.logbraid("errors", "--dir", "logs")...)
	p.Wait()
	named := `with study="a" token="***" trial=17`
	if d.ending == "segfault" {
		source, _ := os.ReadFile("testdata/python/deaths.py")
		line := slices.IndexFunc(strings.Split(string(source), "\n"), func(s string) bool { return strings.HasSuffix(s, "the crashing line") })
		named = fmt.Sprintf("SIGSEGV at deaths.py:%d %s", line+1, named)
	}
	j.equal(named+" in "+p.Output(), strings.Contains(p.Stdout(), named), true)
}

// alsoLogged reports whether a record is one that accompanies an uncaught exception: the line that Python prints before that
// of a child, or the exit status of a script. TestPythonHangsAreLogged checks the records of requested ends, and those that precede a slow
// parent's report.
func (d death) alsoLogged(r record) bool {
	requested := d.ending == "terminate" || d.ending == "kill" || d.ending == "raise" // then the script stops the sibling
	if requested && r.has(`"task cut short"`) || r.has(`"logbraid_unreported"`) {
		return true
	}
	return d.ending == "raise" && !r.has("KeyError") && (r.has(`"msg":"Process `) || d.pool == "script")
}

// scriptRecord is the record of a script that ends as a child with the given record does.
func (d death) scriptRecord(child [3]string) [3]string {
	if d.log == "run" || d.log != "run-sent" && d.ending == "os._exit" {
		return [3]string{child[0], strings.Replace(child[1], "child process", "worker", 1), child[2]}
	}
	if d.log == "run-sent" {
		return [3]string{child[0], "command failed", strings.Replace(child[2], `"exit_status":7,"study"`, `"exit_code":7`, 1)}
	}
	known := "" // without a parent, only a crash tells its signal
	if d.ending == "segfault" || d.ending == "abort" {
		known = child[2]
	}
	return [3]string{"error", map[string]string{"dir": "logbraid job died", "sent": "worker died"}[d.log], known}
}
