//go:build unix

package compat

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A script is run with a release, and with today's code, each time in an empty directory. Its PATH has the commands, the
// release's examples and the Go programs of testdata, built with that code. The exit code of each line, the output of
// those that begin with "=", the types of the records in ./logs (random ones go elsewhere) and the files must agree.
// A line with "=" prints neither logbraid's own records nor its text for people, since those may change.
type script struct {
	name, needs string // needs: a program of PATH, without which the release has no such script
	lines       []string
}

// python runs a program of testdata/python with the tree's module, as if that were installed.
const python = `PYTHONPATH="$SITE" python3 "$TESTDATA"/python/`

var scripts = []script{
	{"master", "master", []string{`cp "$(command -v worker)" .`, "=master", "collector verify logs"}},
	{"embedding", "embedding", []string{`cp "$(command -v worker)" .`, "=embedding"}},
	{"worker", "worker", []string{"=worker", "embedded -n 2 -- worker"}},
	{"trials", "trials", []string{`TRIALS_ROUNDS=2 TRIALS_RESULTS="$HOME" embedded --dir "$HOME/logs" -- trials`}},
	{"python", "search.py", []string{`embedded --dir "$HOME/logs" -- python3 "$(command -v search.py)"`}},
	{"printed", "embedded", []string{
		`embedded -- sh -c 'echo plain; echo warning >&2; echo "ERROR failed"; echo "level=info msg=pairs n=1 ok=true d=1.5s"; echo data >out.txt'`,
		`embedded -- echo '{"level":"warn","msg":"json","n":1,"f":1.5,"s":"1","err":"no","o":{"a":[1]}}'`,
		`embedded -- echo '192.0.2.1 - - [10/Oct/2000:13:55:36 -0700] "GET /a HTTP/1.0" 200 2326'`,
		`embedded -- sh -c 'exit 7'`, `embedded -- sh -c 'kill -9 $$'`, "embedded -- no-such-program", "embedded --fsync sometimes -- true",
		`=embedded -- echo unseen | grep -c '^unseen'`, `=echo input | embedded -- sh -c 'cat >stdin.txt' >/dev/null; cat stdin.txt`,
		"collector verify nowhere", "collector logs --dir nowhere", "collector stats", "collector healthcheck", "collector nonsense",
		`kept=$(sed '/"logger":"stdout".*failed/d' logs/app.jsonl); printf '%s\n' "$kept" >logs/app.jsonl; collector verify logs`,
	}},
	{"signal", "embedded", []string{`echo 'trap "echo >child-got-term" TERM; echo >ready; until [ -e stop ] || [ ! -e child.sh ]; do sleep 0.1; done 2>/dev/null' >child.sh
		echo 'trap "echo >stop" TERM; sh child.sh & wait; wait' >job.sh
		embedded -- sh job.sh & until [ -e ready ] || [ ! -e job.sh ]; do sleep 0.1; done; kill $!; wait $!`}},
	{"values", "host", []string{"host values"}},
	{"stdlog", "host", []string{"host stdlog"}},
	{"paging", "pager", []string{"embedded -- seq 9", "=pager 3; pager 3", "=pager 1; pager 1"}},
	{"crash", "host", []string{"host crash; code=$?; rm -r logs; exit $code", "=test -s crash.txt && echo the crash output of the host is kept; rm crash.txt"}},
	{"deadline", "host", []string{"=echo nats://127.0.0.1:1 >address; touch address.lock; LOGBRAID_CLOSE_TIMEOUT=5s LOGBRAID_NATS_URL_FILE=address host deadline"}},
	{"shed", "host", []string{"LOGBRAID_OVERFLOW=shed LOGBRAID_BUFFER=64KiB LOGBRAID_MAX_RECORD=4KiB LOGBRAID_BATCH=4KiB embedded --dir shed -- host flood", "collector verify shed", "rm -r shed"}},
	{"module", "embedded", []string{`embedded -- python3 "$TESTDATA/python/calls.py"`, "=" + python + `calls.py 2>&1 | grep -c 'order placed'`}},
	{"run", "logbraid", []string{
		`=logbraid run -- sh -c 'echo plain; echo warning >&2; echo "ERROR failed"; echo "level=info msg=pairs n=1 ok=true d=1.5s"; echo data >out.txt'`,
		`=logbraid run -- echo '{"level":"warn","msg":"json","n":1,"f":1.5,"s":"1","err":"no","o":{"a":[1]}}'`,
		`=logbraid run --quiet -- sh -c 'echo out; echo err >&2' 2>&1 >/dev/null | grep -x -e out -e err`,
		`=printf 'input\nno newline' | logbraid run -- cat`,
		`=logbraid run --no-log-stdout -- echo unlogged; logbraid logs --json --logger stdout --grep unlogged`,
		`=logbraid run --no-parse --app load --fields shard=3 -- echo "ERROR as it is"`,
		`=logbraid run -n 2 -- echo twice`,
		`=logbraid run --app outer -- logbraid run --quiet -- echo nested`,
		`=logbraid query count --logger stdout --by level --csv | cut -d, -f1,2`,
		`logbraid run -- sh -c 'exit 7'`, `logbraid run -- sh -c 'kill -9 $$'`, "logbraid run -- no-such-program", "logbraid run -- ./out.txt",
		"logbraid run", "logbraid run --fsync sometimes -- true", "logbraid run --dir out.txt/logs -- true", "logbraid run --strict -- true",
		"logbraid verify logs", "logbraid verify nowhere", "logbraid logs --dir nowhere", "logbraid stats", "logbraid healthcheck", "logbraid nonsense",
		`kept=$(sed '/"logger":"stdout".*failed/d' logs/app.jsonl); printf '%s\n' "$kept" >logs/app.jsonl; logbraid verify logs`, "logbraid verify --accept tested logs", "logbraid verify logs",
	}},
	{"run-signal", "logbraid", []string{`echo 'trap "echo got TERM; exit 5" TERM; echo >ready; while [ -e job.sh ]; do sleep 0.1; done' >job.sh`,
		`=logbraid run -- sh job.sh & until [ -e ready ] || [ ! -e job.sh ]; do sleep 0.1; done; kill $!; wait $!`}},
	{"run-module", "logbraid", []string{`=logbraid run -- python3 "$TESTDATA/python/calls.py"`, `=logbraid run -- python3 "$TESTDATA/python/orders.py" crash`}},
	{"module-dir", "logbraid", []string{
		"=" + python + "orders.py pool", "=" + python + "orders.py handlers", "=" + python + "orders.py crash", "=" + python + "orders.py exit",
		"=" + python + "reader.py", "logbraid verify logs",
	}},
	{"endings", "logbraid", []string{
		"logbraid run -- true", `logbraid run --log-args -- sh -c 'exit 7'`, `logbraid run --no-log-stdout -- python3 "$TESTDATA/python/tasks.py"`,
		"=logbraid logs --level error --columns msg,exit_status,signal,trial", "=logbraid query 'count(duration_ms)' --app logbraid --csv",
		`=logbraid jobs --json | grep -oE '"(status|exit_status|signal)": *[^,}]*'`, "logbraid jobs --failed",
	}},
}

func TestReleasedBehaviourIsKept(t *testing.T) {
	lastRelease(t, func(t *testing.T, old tree) {
		report(t, behaviourBreaks(t, old, current(t)))
	})
}

func behaviourBreaks(t *testing.T, old, now tree) []string {
	return surfaceBreaks(t, old, now, "behaviour", func(s *surface) {
		path := s.programs()
		for _, script := range scripts {
			s.runScript(script, path)
		}
		s.defaults()
		s.documentedCommands(path)
	})
}

// programs builds the release's examples and the Go programs of testdata with the tree's code, and returns a PATH. What does
// not compile is missing there.
func (s *surface) programs() (path string) {
	bin, overlay, packages := s.t.TempDir(), map[string]string{}, []string{"build", "-ldflags=-s -w", "-overlay", "", "-o", "", "-buildvcs=false"}
	dirs := testutil.Value(filepath.Glob(filepath.Join(s.old.src, "docs/examples/*/main.go")))
	dirs = slices.DeleteFunc(dirs, func(main string) bool { // a module of its own has other dependencies
		_, err := os.Stat(filepath.Join(filepath.Dir(main), "go.mod"))
		return err == nil
	})
	for _, main := range append(dirs, testutil.Value(filepath.Glob(testutil.Value(filepath.Abs("testdata"))+"/*/main.go"))...) {
		dir := filepath.Dir(main)
		pkg := "./released/" + filepath.Base(dir)
		for _, file := range testutil.Value(filepath.Glob(dir + "/*.go")) {
			overlay[filepath.Join(s.tree.src, pkg, filepath.Base(file))] = file
		}
		packages = append(packages, pkg)
	}
	packages[3], packages[5] = filepath.Join(bin, "overlay.json"), bin+"/"
	testutil.Must(s.t, os.WriteFile(packages[3], testutil.Value(json.Marshal(map[string]any{"Replace": overlay})), 0o600))
	build := exec.Command("go", packages...)
	build.Dir = s.tree.src
	if out, err := build.CombinedOutput(); err != nil { // it has built the others
		s.t.Logf("%s's examples with %s: %s", s.old.name, s.tree.name, out)
	}
	for _, main := range dirs { // an import that the tree lacks fails the whole build, and nothing would be compared
		name := filepath.Base(filepath.Dir(main))
		if _, err := os.Stat(filepath.Join(bin, name)); err != nil && s.tree.name == s.old.name {
			s.t.Errorf("%s's example %s does not build with its own release", s.old.name, name)
		}
	}
	shell(s.t, s.old.src, `for f in docs/examples/python/*.py; do [ ! -e "$f" ] || install "$f" "$1"; done`, bin)
	for _, e := range testutil.Value(os.ReadDir(bin)) {
		s.add("example %s builds", e.Name())
	}
	return bin + ":" + s.tree.bin
}

func (s *surface) runScript(script script, path string) {
	if !slices.ContainsFunc(filepath.SplitList(path), func(dir string) bool { _, err := os.Stat(filepath.Join(dir, script.needs)); return err == nil }) {
		return
	}
	dir := s.t.TempDir()
	for i, line := range script.lines {
		line, exact := strings.CutPrefix(line, "=")
		r := s.tree.sh(s.t, dir, path, line)
		s.add("%s line %d exits %d", script.name, i+1, r.code)
		if exact {
			s.add("%s line %d prints %q", script.name, i+1, r.stdout)
		}
		s.records(script.name, filepath.Join(dir, "logs", "app.jsonl"))
	}
	var own []string // a new file beside the program's own is a break, too
	_ = fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, _ error) error {
		switch {
		case e.Name() == ".logbraid":
			return fs.SkipDir
		case strings.HasPrefix(name, "logs/"):
			s.add("%s writes %s", script.name, name)
		case name != "." && name != "worker":
			text, _ := os.ReadFile(filepath.Join(dir, name)) // nothing for a directory
			own = append(own, fmt.Sprintf("%s:%d", name, len(text)))
		}
		return nil
	})
	s.add("%s leaves %s", script.name, own)
}

// records adds the keys and types of each record, by level, logger and message. What logbraid says about a busy machine
// does not count.
func (s *surface) records(name, path string) {
	text, _ := os.ReadFile(path) // there may be no log
	for line := range bytes.Lines(text) {
		var r struct{ Level, Logger, Msg, App string }
		if json.Unmarshal(line, &r) == nil && (r.App != "logbraid" || r.Msg == "logbraid collector started") {
			s.documents(fmt.Sprintf("%s %s %s %q", name, r.Level, r.Logger, r.Msg), string(line))
		}
	}
}

// defaults adds the value of each setting that is not set.
func (s *surface) defaults() {
	programs := map[string]string{"collector": "default", "logbraid": "logbraid default"}
	for program, fact := range programs {
		var all []struct{ Variable, Value string }
		testutil.Must(s.t, json.Unmarshal([]byte(s.run(program+" config --json").stdout), &all))
		for _, v := range all {
			s.add("%s %s=%s", fact, v.Variable, v.Value)
		}
	}
}
