//go:build integration && linux

package compose

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// ownServices are the services' names, by their row in the reference's table.
var ownServices = map[string]string{"Go": "goexec", "Go, no wrapper": "go", "Python": "script", "shell": "shell"}

// These take the place of the work in the guide's programs. Each stays in its first task until a file in /fault says
// how to fail. It removes the file, so that the restarted container is healthy.
const (
	goWork = `for ctx.Err() == nil {
		if os.Remove("/fault/crash") == nil {
			panic("no price")
		}
		if os.Remove("/fault/memory") == nil {
			for hoard := []byte{1}; ; {
				hoard = append(hoard, hoard...)
			}
		}
		time.Sleep(time.Second)
	}`
	pythonWork = `while not stopping.is_set():
            for fault in glob.glob("/fault/*"):
                os.remove(fault)
                if fault == "/fault/crash":
                    os.kill(os.getpid(), signal.SIGSEGV)
                hoard = b"x" * (1 << 30)
            time.sleep(1)`
	shellWork = `until rm /fault/memory 2>/dev/null; do rm /fault/crash 2>/dev/null && exit 3; sleep 1; done; ` +
		`x=x; while true; do x=$x$x; done`
)

// ownServiceFiles returns the guide's Compose file with a service for each row of the reference's table, and the other
// listings by their paths.
func ownServiceFiles(t *testing.T) (composeFile string, files map[string]string) {
	t.Helper()
	page := guide(t)
	replace := func(text, old, with string) string {
		if !strings.Contains(text, old) {
			t.Fatalf("got the listing\n%swant %q in it", text, old)
		}
		return strings.ReplaceAll(text, old, with)
	}
	composeFile, service, _ := strings.Cut(page.With("build: pricer").Text, "  worker:\n")
	for _, name := range ownServices {
		composeFile += "  " + name + ":\n" + replace(service, "pricer", name)
		composeFile += "    scale: 4\n    mem_limit: 128m\n    memswap_limit: 128m\n"
	}
	goMain := replace(goWorker(t), "time.Sleep(time.Second)", goWork)
	pythonMain := replace(page.With("import logbraid").Text, "time.sleep(1)", pythonWork)
	return composeFile, map[string]string{
		"pricer/main.go":    replace(goMain, `"time"`, `"time"; "os"`),
		"go/Dockerfile":     withoutWrapper(goDockerfile(t)),
		"goexec/Dockerfile": goDockerfile(t),
		"script/Dockerfile": page.With("FROM python:").Text,
		"script/main.py":    replace(pythonMain, "import time", "import glob, os, time"),
		"shell/Dockerfile":  replace(wrapper(t), "sleep 1", shellWork),
	}
}

// A cell of the reference's table is one ending of one service.
type cell struct {
	service   string
	ending    string
	groups    []string // a part of each line of "errors", with ... for any text
	container string
}

func endingsTable(t *testing.T) (cells []*cell) {
	t.Helper()
	page := testutil.ReadFile(t, "../../docs/reference/endings.md")
	row := func(title string) []string {
		m := regexp.MustCompile(`(?m)^\| ` + title + ` \| (.*) \| (.*) \| (.*) \| (.*) \|$`).FindStringSubmatch(page)
		if m == nil {
			t.Fatalf("the reference has no row %q with four endings", title)
		}
		return m[1:]
	}
	for title, service := range ownServices {
		for i, text := range row(title) {
			c := &cell{service: service, ending: strings.Trim(row("service")[i], "`")}
			for _, quoted := range regexp.MustCompile("`(.*?)`").FindAllStringSubmatch(text, -1) {
				c.groups = append(c.groups, quoted[1])
			}
			cells = append(cells, c)
		}
	}
	return cells
}

// The guide's services start on new volumes without the example workers. Each replica then ends in another way.
func TestEndingsOfOwnServices(t *testing.T) {
	p := newPythonProject(t)
	composeFile, files := ownServiceFiles(t)
	p.makeOwnRepository(composeFile)
	p.write(files)
	p.shell(guide(t).With("mod init").Text + "cp pricer/worker go; cp pricer/worker goexec")
	p.shell(startOwnServices(t))
	if examples := p.containers("worker"); len(examples) > 0 {
		t.Errorf("got the example workers %v, want none", examples)
	}
	cells := endingsTable(t)
	for i, c := range cells {
		c.container = p.containers(c.service)[i%4]
	}
	p.awaitStarts(cells, 1)
	first := p.runs()
	for _, c := range cells {
		p.end(c)
	}
	p.awaitStarts(cells, 2)
	harness.Until(t, "the end of each first run", func() bool {
		runs := p.runs()
		return runs != nil && !slices.ContainsFunc(runs, func(r runStats) bool {
			isFirst := slices.ContainsFunc(first, func(f runStats) bool { return f.Run == r.Run })
			isOurs := slices.ContainsFunc(cells, func(c *cell) bool { return c.container == r.Worker })
			return isFirst && isOurs && !r.Ended
		})
	})
	for _, c := range cells {
		p.checkErrors(c)
	}
	all, err := p.logbraid("errors")
	if !isPartial(err) {
		t.Errorf("got %v, want exit status 3 for the killed wrappers", err)
	}
	for _, c := range cells {
		if len(c.groups) > 0 && !regexp.MustCompile(" "+c.service+`/(\w+, )*`+c.container).MatchString(all) {
			t.Errorf("got\n%swant %s under the app %s", all, c.container, c.service)
		}
	}
}

// logbraid runs a command in the collector's container.
func (p *project) logbraid(args ...string) (string, error) {
	command := []string{"docker", "exec", p.containers("collector")[0], "logbraid"}
	return execute("", nil, nil, append(command, args...)...)
}

// isPartial reports whether a reader has exited with 3, because records may be missing.
func isPartial(err error) bool {
	exit, ok := errors.AsType[*exec.ExitError](err)
	return ok && exit.ExitCode() == 3
}

// awaitStarts waits until each container has entered its first task n times.
func (p *project) awaitStarts(cells []*cell, n int) {
	p.t.Helper()
	harness.Until(p.t, "each container to start", func() bool {
		out, _ := p.logbraid("logs") // the collector may still be starting
		return !slices.ContainsFunc(cells, func(c *cell) bool {
			return len(regexp.MustCompile(c.container+`\] +pricing`).FindAllString(out, -1)) < n
		})
	})
}

// end ends a container, which then starts again.
func (p *project) end(c *cell) {
	p.t.Helper()
	switch c.ending {
	case "docker kill":
		docker(p.t, "kill", c.container)
		docker(p.t, "wait", c.container)
		docker(p.t, "start", c.container)
	case "docker stop":
		docker(p.t, "stop", "--time", "120", c.container)
		docker(p.t, "start", c.container)
	default:
		dir := p.t.TempDir()
		testutil.Must(p.t, os.Chmod(dir, 0o777))
		testutil.Must(p.t, os.WriteFile(filepath.Join(dir, strings.TrimPrefix(c.ending, "out of ")), nil, 0o666))
		docker(p.t, "cp", dir, c.container+":/fault")
	}
}

// checkErrors wants the cell's groups and no others, each with one record.
func (p *project) checkErrors(c *cell) {
	p.t.Helper()
	var out string
	var got int
	// The collector first hears of a silent wrapper's run when its buffer is drained.
	harness.Until(p.t, "the errors of "+c.service+" after "+c.ending, func() bool {
		var err error
		out, err = p.logbraid("errors", "--worker", c.container)
		if !isPartial(err) {
			testutil.Must(p.t, err)
		}
		got = len(regexp.MustCompile(`(?m)^\d+ `).FindAllString(out, -1))
		return got >= len(c.groups) && isPartial(err) == strings.Contains(out, "output may be missing")
	})
	p.t.Logf("%s, %s:\n%s", c.service, c.ending, out)
	if got != len(c.groups) {
		p.t.Errorf("got %d groups, want %q", got, c.groups)
	}
	for _, group := range c.groups {
		text := strings.ReplaceAll(regexp.QuoteMeta(group), `\.\.\.`, ".*")
		if !regexp.MustCompile(`(?m)^1 .*` + text).MatchString(out) {
			p.t.Errorf("%s, %s: got the groups above, want one record with %q", c.service, c.ending, group)
		}
	}
}
