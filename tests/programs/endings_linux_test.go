package programs

import (
	"bufio"
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/tests/harness"
	"github.com/logbraid/logbraid/tests/long"
)

// An ending is a way to end, as a command and as a Python script. Both create the file APP.up before they wait.
type ending struct {
	name, command, script string
	signal                syscall.Signal // for the entry point, once the command waits
}

const (
	waitsInShell  = `: >"$LOGBRAID_APP.up"; exec cat`
	waitsInPython = `open(os.environ["LOGBRAID_APP"] + ".up", "w"); sys.stdin.read()`
)

var endings = []ending{
	{name: "ok", command: "true", script: "pass"},
	{name: "code", command: "exit 7", script: "sys.exit(7)"},
	{name: "exception", script: "1 / 0"},
	{name: "hook", script: "sys.excepthook = print; 1 / 0"},
	{name: "daemon", script: "os.fork() and os._exit(0); os.setsid()"},
	{name: "signal", command: "ulimit -c 0; kill -SEGV $$", script: "os.kill(os.getpid(), 9)"},
	{name: "memory", command: "echo 1000 >/proc/self/oom_score_adj; exec dd if=/dev/zero of=/dev/null bs=1G count=1",
		script: `print(1000, file=open("/proc/self/oom_score_adj", "w"), flush=True); b"x" * 2**30`},
	{name: "missing", command: "no-such-program"},
	{name: "interpreter", command: "./orphan"},
	{name: "stopped", command: waitsInShell, script: waitsInPython, signal: syscall.SIGTERM},
	{name: "killed", command: waitsInShell, script: waitsInPython, signal: syscall.SIGKILL},
}

// expected is what an ending must look like.
type expected struct {
	code   int    // of the entry point; -1: it died of a signal
	status string // of its job, with the exit status or signal
	group  string // level and beginning of its group in "errors"; "" if it has no record
}

func (o expected) bad() bool {
	return slices.Contains([]string{"failed", "killed", "died"}, strings.Split(o.status, " ")[0])
}

func TestEveryEndingByEveryEntryPoint(t *testing.T) {
	t.Parallel()
	run := map[string]expected{
		"ok": {0, "ok", ""}, "code": {7, "failed 7", "error worker failed"}, "signal": {-1, "killed SIGSEGV", "fatal worker killed"},
		"memory": {-1, "killed SIGKILL", "fatal worker killed"}, "missing": {127, "failed 127", "error worker failed to start"},
		"interpreter": {126, "failed 126", "error worker failed to start"}, "stopped": {-1, "killed SIGTERM", "warn worker ended by signal"},
		"killed": {-1, "died", ""},
	}
	embedded := map[string]expected{
		"ok": run["ok"], "code": run["code"], "signal": {139, "killed SIGSEGV", "fatal worker killed"},
		"memory": {137, "killed SIGKILL", "fatal worker killed"}, "missing": run["missing"],
		"interpreter": {1, "failed 1", "error worker failed to start"}, "stopped": {143, "killed SIGTERM", "warn worker ended by signal"},
		"killed": run["killed"],
	}
	goMaster := map[string]expected{
		"ok": {0, "ended", ""}, "code": {1, "ended", "error worker failed"}, "signal": {1, "ended", "fatal worker killed"},
		"memory": {1, "ended", "fatal worker killed"}, "missing": {1, "ended", "error worker failed to start"},
		"interpreter": {1, "ended", "error worker failed to start"}, "stopped": {1, "ended", "warn worker ended by signal"},
		"killed": run["killed"],
	}
	died := expected{-1, "died", "error logbraid job died"}
	python := map[string]expected{
		"ok": {0, "ended", ""}, "code": {7, "ended", ""}, "exception": {1, "failed", "error uncaught exception: ZeroDivisionError"},
		"hook": {1, "failed", ""}, "daemon": {0, "ended", ""}, "signal": died, "memory": died, "stopped": died, "killed": died,
	}
	sent := map[string]expected{
		"ok": {0, "", ""}, "code": {7, "", "error command failed"}, "signal": {-1, "", "fatal command failed"},
		"memory": {-1, "", "fatal command failed"}, "missing": {127, "", "error command failed to start"},
		"interpreter": {126, "", "error command failed to start"}, "stopped": {-1, "", "warn command ended by signal"},
		"killed": {-1, "", "error command's wrapper died"},
	}
	exec := map[string]expected{
		"ok": sent["ok"], "code": sent["code"], "signal": {139, "", "error command failed"}, "memory": {137, "", "error command failed"},
		"missing": sent["missing"], "interpreter": {1, "", "error command failed to start"}, "stopped": {143, "", "warn command ended by signal"},
		"killed": {-1, "", "fatal output may be missing"},
	}
	for _, c := range []struct {
		entry, where string
		want         map[string]expected
	}{
		{"run", "local", run}, {"run", "shared", run}, {"run", "elsewhere", sent}, {"exec", "elsewhere", exec},
		{"embedded", "local", embedded}, {"embedded", "shared", embedded}, {"go", "local", goMaster}, {"go", "shared", goMaster},
		{"python", "local", python}, {"python", "shared", python},
		{"collect", "local", map[string]expected{"stopped": {0, "ended", ""}, "killed": run["killed"]}},
	} {
		t.Run(c.entry+"/"+c.where, func(t *testing.T) {
			if c.entry != "run" {
				long.Costly(t)
			}
			j := newScript(t)
			j.executable("orphan", `#!/no/such/interpreter\n`)
			switch {
			case c.where == "shared":
				j.printer("leader")
				j.jobID("leader")
				j.env = append(j.env, "LOGBRAID_SHARE=true")
			case c.where == "elsewhere":
				j.masterElsewhere()
			case c.entry == "collect":
				j.env = append(j.env, "LOGBRAID_NATS_URL="+harness.StartServer(t, harness.ServerSpec{}).URL)
			}
			for _, e := range endings {
				if want, applies := c.want[e.name]; applies {
					if c.where == "shared" && e.name == "killed" {
						want = died // the leader sees it go
					}
					t.Run(e.name, func(t *testing.T) { (&job{t, j.dir, j.env}).ends(c.entry, e, want) })
				}
			}
		})
	}
}

// Each case has a log of its own, since "errors" gives no all-clear for a part of one.
func TestAllClearNeedsAnExitStatus(t *testing.T) {
	t.Parallel()
	const unseen = "no warnings or errors; the exit status of 1 job is not in the log"
	for _, c := range []struct {
		entry string
		ending
		want string
	}{
		{"run", ending{name: "ok", command: "true"}, "nothing went wrong"},
		{"go", ending{name: "ok", command: "true"}, unseen},
		{"python", ending{name: "code", script: "sys.exit(3)"}, unseen},
	} {
		t.Run(c.entry, func(t *testing.T) {
			j := newScript(t)
			j.enter(c.entry, c.ending).Wait()
			harness.Until(t, "the script's master to end", func() bool { return len(j.masters()) == 0 })
			said, _ := j.shell("logbraid errors 2>&1")
			j.equal("errors", strings.TrimSpace(said), c.want)
		})
	}
}

// ends runs one case under an app of its own, and compares the exit code, "jobs", "errors" and the page.
func (j *job) ends(entry string, e ending, want expected) {
	known := len(j.jobsSoFar())
	p := j.enter(entry, e)
	if e.signal != 0 {
		harness.Until(j.T, "the start", func() bool { return j.exists(e.name+".up") || strings.Contains(p.Stderr(), "collecting") })
		p.Signal(e.signal)
	}
	if e.signal == syscall.SIGKILL {
		p.CloseInput()
	}
	j.equal("exit code; "+p.Output(), p.Wait(), want.code)
	harness.Until(j.T, "the script's master to end", func() bool { return len(j.masters()) == 0 })

	scope, jobs := "--app "+e.name, j.jobs()[known:]
	if want.status == "" {
		j.equal("new jobs", len(jobs), 0)
	} else {
		j.equal("new jobs", len(jobs), 1)
		j.equal("status", jobs[0].brief(), want.status)
		j.equal("has a command", jobs[0].Command != "", true)
		scope = "--job " + jobs[0].ID
	}

	var groups []listedGroup
	list := func() bool {
		text, _ := j.shell("logbraid errors --json " + scope + " || true")
		j.equal("errors: "+text, json.Unmarshal([]byte(text), &groups), nil)
		return slices.ContainsFunc(groups, func(g listedGroup) bool { return strings.HasPrefix(g.Level+" "+g.Title, want.group) })
	}
	if e.signal == syscall.SIGKILL && want.group != "" { // another process logs it
		harness.Until(j.T, want.group, list)
	}
	j.equal(fmt.Sprint("has ", want.group, " in ", list(), groups), list(), want.group != "")
	said, _ := j.shell("logbraid errors " + scope + " 2>&1 || true")
	if want.bad() || want.group != "" {
		j.equal(said, strings.Contains(said, "nothing went wrong"), false)
	}
	if want.status == "died" {
		j.equal(said, strings.Contains(said, "died"), true)
	}
	if e.name == "memory" && entry != "python" {
		j.equal("oom_kills", strings.Contains(j.read("logs/app.jsonl"), `"oom_kills":1`), true)
	}
	j.pageAgrees(jobs, groups)
}

// enter starts an entry point with a command or script that ends as e says.
func (j *job) enter(entry string, e ending) *harness.Process {
	c := harness.Command{Dir: j.dir, Env: append(slices.Clip(j.env), "LOGBRAID_APP="+e.name)}
	command := []string{"sh", "-c", e.command}
	if e.name == "missing" || e.name == "interpreter" {
		command = []string{e.command}
	}
	switch entry {
	case "run", "exec":
		c.Args = append(j.logbraid(entry, "--"), command...)
	case "embedded":
		c.Args = append([]string{harness.Program(j.T, "embedded"), "--"}, command...)
	case "go":
		c.Role, c.Spec = "go master", command
	case "python":
		c.Args = []string{j.python("sys"), "-c", `import logbraid, os, sys; logbraid.setup_logging(dir="logs"); ` + e.script}
	case "collect":
		c.Args, c.Env = j.logbraid("collect"), j.env
	}
	if e.name == "memory" {
		c.Args = append([]string{"sh", "-c", `echo $$ >"$0" && exec "$@"`, memoryCgroup(j.T, "256M")}, c.Args...)
	}
	return harness.Start(j.T, c)
}

func (j *job) jobsSoFar() []listedJob {
	if !j.exists("logs/app.jsonl") {
		return nil
	}
	return j.jobs()
}

type listedGroup struct{ ID, Level, Title string }

// pageAgrees expects the status page to show these jobs and groups.
func (j *job) pageAgrees(jobs []listedJob, groups []listedGroup) {
	p := harness.Start(j.T, harness.Command{Args: []string{harness.Program(j.T, "collector"), "serve", "--http", "0"}, Dir: j.dir})
	harness.Until(j.T, "the page", func() bool { return strings.HasSuffix(p.Stdout(), "/") })
	get := func(path string) *bufio.Reader {
		response, err := (&http.Client{Timeout: harness.Guard}).Get(p.Stdout() + path)
		j.equal(path, err, nil)
		j.Cleanup(func() { response.Body.Close() })
		return bufio.NewReader(response.Body)
	}
	var shown []listedJob
	j.equal("the page's jobs", json.NewDecoder(get("jobs")).Decode(&shown), nil)
	for _, listed := range jobs {
		same := func(s listedJob) bool {
			return s.ID == listed.ID && strings.HasPrefix(s.Status, listed.Status) && s.Command == listed.Command
		}
		j.equal(fmt.Sprint(listed, " in ", shown), slices.ContainsFunc(shown, same), true)
	}
	var view struct{ Groups []listedGroup }
	events := get("view")
	harness.Until(j.T, "the page's groups", func() bool {
		line, err := events.ReadString('\n')
		j.equal("read the view", err, nil)
		data, _ := strings.CutPrefix(line, "data: ")
		return json.Unmarshal([]byte(data), &view) == nil && !slices.ContainsFunc(groups, func(g listedGroup) bool {
			return !slices.ContainsFunc(view.Groups, func(s listedGroup) bool { return s.ID == g.ID && s.Level == g.Level })
		})
	})
}

func (l listedJob) brief() string {
	if l.ExitStatus != 0 || l.Signal != "" {
		return l.Status + " " + cmp.Or(l.Signal, fmt.Sprint(l.ExitStatus))
	}
	return l.Status
}
