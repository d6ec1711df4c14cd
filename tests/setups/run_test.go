//go:build integration && unix

package setups

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestMain(m *testing.M) { harness.Main(m.Run, nil) }

// secret is what the masks of the programs hide.
const secret = "hunter2"

// Two outputs are logbraid's own: its console, and what it prints in place of logging.lastResort.
const (
	ownConsole = "logbraid"
	lastResort = "resort"
)

var (
	callName   = regexp.MustCompile(`@[\w.]+`) // each message has one
	taggedLine = regexp.MustCompile(`^(\w+)\|(.*)`)
	datedLine  = regexp.MustCompile(`^\d{4}-`)
)

// An outcome is what a program has written.
type outcome struct {
	outputs map[string][]string // lines by handler
	enabled []string            // of a twin: the calls that belong in the log
	masked  bool                // of a twin: a mask or filter of the program covers the log
	logged  []string            // the calls in the log
	stored  string              // the text of the log's files
}

// findPython returns an interpreter, one with Flask if there is any.
func findPython(t *testing.T) (python string, hasFlask bool) {
	for _, path := range []string{"/usr/bin/python3", "python3"} {
		if exec.Command(path, "-c", "import importlib.util as u; assert u.find_spec('flask')").Run() == nil {
			return path, true
		}
	}
	return needs.Program(t, "python3"), false
}

// wrapped returns the command line of logbraid run.
func wrapped(t *testing.T, args ...string) []string {
	return append([]string{harness.Program(t, "logbraid"), "run", "--quiet", "--"}, args...)
}

// runIn runs a command that finds the module and the logbraid program. It must succeed. The result is its stderr.
func runIn(t *testing.T, dir string, env []string, args ...string) string {
	process := harness.Start(t, harness.Command{Args: args, Dir: dir, Env: append(env,
		"PYTHONPATH="+testutil.Value(filepath.Abs("../../python")),
		"PATH="+filepath.Dir(harness.Program(t, "logbraid"))+":"+os.Getenv("PATH"),
		"LOGBRAID_FSYNC=never",
	)})
	process.WaitOK()
	return process.Stderr()
}

// run runs a program, which must succeed, as "twin" or with the "module".
func run(t *testing.T, python string, p program, mode string) outcome {
	dir := t.TempDir()
	testutil.WriteFile(t, filepath.Join(dir, "main.py"), testutil.ReadFile(t, "testdata/program.py"))
	args := []string{python, "main.py", mode, string(testutil.Value(json.Marshal(p)))}
	if p["wrapped"] != "" && mode == "module" {
		args = wrapped(t, args...)
	}
	stderr := runIn(t, dir, nil, args...)

	read := func(name string) string {
		text, _ := os.ReadFile(filepath.Join(dir, name)) // a file is missing if nothing was written to it
		return string(text)
	}
	o := outcome{
		outputs: byHandler(stderr + read("file.out") + read("apart.out") + read("pager.out")),
		enabled: strings.Fields(read("enabled")),
		masked:  read("masked") != "",
		stored:  read("logs/app.jsonl") + read("logs/app.log"),
	}
	for line := range strings.Lines(read("logs/app.jsonl")) {
		var r struct{ Msg string }
		testutil.Must(t, json.Unmarshal([]byte(line), &r))
		o.logged = append(o.logged, callName.FindAllString(r.Msg, -1)...)
	}
	return o
}

// byHandler sorts the lines of logging calls by the handler that has written them, and removes their times.
func byHandler(text string) map[string][]string {
	outputs := map[string][]string{}
	for line := range strings.SplitSeq(text, "\n") {
		tagged := taggedLine.FindStringSubmatch(line)
		var name string
		switch {
		case !callName.MatchString(line):
			continue
		case tagged != nil:
			name, line = tagged[1], tagged[2]
		case strings.HasPrefix(line, "["):
			name = "flask"
			_, line, _ = strings.Cut(line, "] ")
		case datedLine.MatchString(line):
			name = ownConsole
		default:
			name = lastResort
		}
		outputs[name] = append(outputs[name], line)
	}
	return outputs
}
