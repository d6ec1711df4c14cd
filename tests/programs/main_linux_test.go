package programs

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// act starts a master that does one of mainActs.
func (c *cell) act(name string) *harness.Process {
	return harness.Start(c.T, c.master(harness.Command{Dir: c.dir, Env: append(c.env, "LOGBRAID_APP=etl")}, "main act", name))
}

// The master's own endings; those of its workers are in the contract.
func TestMainEndings(t *testing.T) {
	t.Parallel()
	for _, e := range []entry{{way: "main", where: own}, {way: "main", where: elsewhere}, {way: "wrapped main", where: own}} {
		for act, want := range map[string]struct {
			code        int
			status, msg string
		}{
			"ok":        {0, "ok", "last words"},
			"error":     {1, "failed 1", "program failed"},
			"panic":     {2, "failed 2", "panic: no table"},
			"goroutine": {2, "died", "panic: no table"},
			"exit":      {3, "died", "worker died"},
			"stopped":   {0, "ok", "worker ended by signal"},
		} {
			t.Run(fmt.Sprint(e.way, "-", e.where, "/", act), func(t *testing.T) {
				if e.way != "main" || e.where != own {
					long.Costly(t)
				}
				c := newCell(t, e)
				c.prepare()
				p := c.act(act)
				if act == "stopped" {
					c.await(1, "waiting")
					p.Signal(syscall.SIGTERM)
				}
				c.equal("exit code", p.Wait(), want.code)
				if want.status == "died" && e.way == "main" {
					c.act("nothing").WaitOK() // delivers the buffer
				} else if want.status == "died" {
					want.status, want.msg = fmt.Sprint("failed ", want.code), strings.Replace(want.msg, "died", "failed", 1)
				}
				if e.where == elsewhere {
					want.status = "running"
				}
				c.await(1, want.msg)
				c.equal("the job", c.jobs()[0].brief(), want.status)
				said, _ := c.shell("logbraid errors 2>&1")
				if e.where == own || act != "ok" {
					c.equal(said, strings.Contains(said, "nothing went wrong"), act == "ok")
				}
				c.wantComplete()
				log := c.log()
				c.equal(log.messages(), len(log.with(want.msg)), 1)
				c.equal(log.messages(), len(log.with("last words")), 1)
				if e.wrapped() && want.code != 0 {
					c.equal("endings", log.with("worker ").messages(), "worker failed")
					c.equal("the worker that failed", log.with("worker failed")[0].Worker, "master")
				}
				c.equal("the worker", log.with("last words")[0].Worker, "master")
			})
		}
	}
}

func TestMasterUnderRun(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]struct {
		way, setting string
		jobs, rows   int // in the wrapper's log
		notice       string
	}{
		"FromEnv":                {"wrapped go", "", 1, 1, ""},
		"FromEnv shares":         {"wrapped go", "LOGBRAID_SHARE=true", 2, 1, ""},
		"FromEnv, own directory": {"wrapped go", "LOGBRAID_DIR=other", 1, 0, ""},
		"Main, other handlers":   {"wrapped main", "LOGBRAID_HANDLERS=json://logs/app.jsonl", 1, 1, ""},
		"Main, buffer directory": {"wrapped main", "LOGBRAID_BUFFER_DIR=buffers", 1, 1, ""},
		"Main shares":            {"wrapped main", "LOGBRAID_SHARE=true", 2, 1, ""},
		"Main, own directory":    {"wrapped main", "LOGBRAID_DIR=other", 1, 1, "LOGBRAID_DIR is not used"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCell(t, entry{way: want.way})
			start := c.command("etl", source{shell: "echo row 1"})
			start.Env = append(start.Env, strings.Fields(want.setting)...)
			p := harness.Start(t, start)
			p.WaitOK()
			c.equal("jobs", len(c.jobs()), want.jobs)
			c.equal("the wrapper's job", c.jobs()[0].brief(), "ok")
			c.equal("rows", len(c.log().with("row 1")), want.rows)
			c.equal("rows in the other log", strings.Count(c.read("other/app.jsonl"), "row 1"), 1-want.rows)
			c.equal(p.Stderr(), strings.Contains(p.Stderr(), "WARN"), want.notice != "")
			c.equal(p.Stderr(), strings.Contains(p.Stderr(), want.notice), true)
		})
	}
}

func TestMainStaysAMaster(t *testing.T) {
	c := newCell(t, entry{way: "main"})
	env := c.env
	c.env = append(env, "LOGBRAID_LISTEN=127.0.0.1:0", "LOGBRAID_NATS_URL="+harness.StartServer(t, harness.ServerSpec{}).URL)
	p := c.act("ok")
	p.WaitOK()
	c.equal(p.Stderr(), strings.Count(p.Stderr(), "LOGBRAID_NATS_URL is not used"), 1)
	token, _ := c.shell("logbraid join-token")
	c.env = append(env, "LOGBRAID_JOIN="+token)
	c.act("ok").WaitOK()
	c.act("ok").WaitOK() // although the last one did not listen
	c.equal("records", len(c.log().with("last words")), 3)

	c.env = append(env, "LOGBRAID_LEVELS=loud")
	c.equal("exit code with a bad setting", c.act("ok").Wait(), 2)
}

func TestRemoteMasterHasTasks(t *testing.T) {
	c := newCell(t, entry{way: "main", where: elsewhere})
	c.prepare()
	c.act("task")
	c.await(1, "waiting")
	harness.Until(t, "the master's task", func() bool {
		tasks, _ := c.shell("logbraid tasks")
		return strings.Contains(tasks, "table=orders")
	})
}

func TestMainWithAnotherServer(t *testing.T) {
	c := newCell(t, entry{way: "main", where: elsewhere})
	server := harness.StartServer(t, harness.ServerSpec{Args: []string{"--user", "etl", "--pass", "hunter2"}})
	c.env = append(c.env, "LOGBRAID_NATS_URL="+server.URL, "LOGBRAID_NATS_USER=etl", "LOGBRAID_NATS_PASSWORD=hunter2")
	c.holder = c.collect()
	tmp := t.TempDir()
	c.env = append(c.env, "LOGBRAID_DIR=unused", "TMPDIR="+tmp)
	p := c.act("elsewhere")
	p.WaitOK()
	c.equal(p.Stderr(), strings.Count(p.Stderr(), "LOGBRAID_DIR"), 1)
	c.equal("a log of its own", c.exists("unused") || c.exists(".logbraid"), false)
	c.equal("workers with the password in a file", len(c.log().with("by file")), 3)
	left, _ := os.ReadDir(tmp)
	c.equal(fmt.Sprint("temporary files ", left), len(left), 0)
}
