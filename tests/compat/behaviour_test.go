//go:build unix

package compat

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/harness"
)

// A script is run with a release, and with today's code, each time in an empty directory. Its PATH has the commands, the
// release's examples and testdata/host, all built with that code. The exit code of each line, the output of those that
// begin with "=", the types of the records in ./logs (random ones go elsewhere) and the files must agree.
type script struct {
	name, needs string // needs: a program of PATH, without which the release has no such script
	lines       []string
}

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
		`sed -i 3d logs/app.jsonl; collector verify logs`,
	}},
	{"signal", "embedded", []string{`echo 'trap "echo >child-got-term" TERM; echo >ready; until [ -e stop ]; do sleep 0.1; done 2>/dev/null' >child.sh
		echo 'trap "echo >stop" TERM; sh child.sh & wait; wait' >job.sh
		embedded -- sh job.sh & until [ -e ready ]; do sleep 0.1; done; kill $!; wait $!`}},
	{"values", "host", []string{"host values"}},
	{"crash", "host", []string{"host crash; code=$?; rm -r logs; exit $code", "=test -s crash.txt && echo the crash output of the host is kept; rm crash.txt"}},
	{"deadline", "host", []string{"=echo nats://127.0.0.1:1 >address; touch address.lock; LOGBRAID_CLOSE_TIMEOUT=5s LOGBRAID_NATS_URL_FILE=address host deadline"}},
	{"shed", "host", []string{"LOGBRAID_OVERFLOW=shed LOGBRAID_BUFFER=64KiB LOGBRAID_MAX_RECORD=4KiB LOGBRAID_BATCH=4KiB embedded --dir shed -- host flood", "collector verify shed", "rm -r shed"}},
}

func TestBehaviour(t *testing.T) {
	eachRelease(t, func(t *testing.T, old tree) {
		report(t, old, func(now tree) []string { return behaviourBreaks(t, old, now) })
	})
}

func behaviourBreaks(t *testing.T, old, now tree) []string {
	return surfaceBreaks(t, old, now, "behaviour", func(s *surface) {
		path := s.programs()
		for _, script := range scripts {
			s.play(script, path)
		}
		s.defaults()
		s.documented(path)
	})
}

// programs builds the release's examples and testdata/host with the tree's code, and returns a PATH. What does not compile
// is missing there.
func (s *surface) programs() (path string) {
	bin, overlay, packages := s.t.TempDir(), map[string]string{}, []string{"build", "-ldflags=-w", "-overlay", "", "-o", ""}
	dirs := must(filepath.Glob(filepath.Join(s.old.src, "docs/examples/*/main.go")))
	for _, main := range append(dirs, must(filepath.Abs("testdata/host/main.go"))) {
		dir := filepath.Dir(main)
		pkg := "./released/" + filepath.Base(dir)
		for _, file := range must(filepath.Glob(dir + "/*.go")) {
			overlay[filepath.Join(s.tree.src, pkg, filepath.Base(file))] = file
		}
		packages = append(packages, pkg)
	}
	packages[3], packages[5] = filepath.Join(bin, "overlay.json"), bin+"/"
	if err := os.WriteFile(packages[3], must(json.Marshal(map[string]any{"Replace": overlay})), 0o600); err != nil {
		s.t.Fatal(err)
	}
	build := exec.Command("go", packages...)
	build.Dir = s.tree.src
	if out, err := build.CombinedOutput(); err != nil { // it has built the others
		s.t.Logf("%s's examples with %s: %s", s.old.name, s.tree.name, out)
	}
	shell(s.t, s.old.src, `for f in docs/examples/python/*.py; do [ ! -e "$f" ] || install "$f" "$1"; done`, bin)
	for _, e := range must(os.ReadDir(bin)) {
		s.add("example %s builds", e.Name())
	}
	return bin + ":" + s.tree.bin
}

// sh runs a line as a user's shell does, and returns the exit code and stdout.
func (s *surface) sh(dir, path, line string) (int, string) {
	ctx, cancel := context.WithTimeout(s.t.Context(), harness.Guard)
	defer cancel()
	stdout := must(os.CreateTemp(s.t.TempDir(), "stdout"))
	defer stdout.Close()
	cmd := exec.CommandContext(ctx, "sh", "-c", line)
	cmd.Dir, cmd.Stdout = dir, stdout
	cmd.Env = []string{"PATH=" + path + ":" + os.Getenv("PATH"), "HOME=" + s.t.TempDir(), "LOGBRAID_CLOSE_TIMEOUT=1m"}
	if err := cmd.Run(); cmd.ProcessState == nil || ctx.Err() != nil {
		s.t.Fatalf("%s %s: %v", s.tree.name, line, err)
	}
	return cmd.ProcessState.ExitCode(), string(must(os.ReadFile(stdout.Name())))
}

func (s *surface) play(script script, path string) {
	if !slices.ContainsFunc(filepath.SplitList(path), func(dir string) bool { _, err := os.Stat(filepath.Join(dir, script.needs)); return err == nil }) {
		return
	}
	dir := s.t.TempDir()
	for i, line := range script.lines {
		line, exact := strings.CutPrefix(line, "=")
		code, stdout := s.sh(dir, path, line)
		s.add("%s line %d exits %d", script.name, i+1, code)
		if exact {
			s.add("%s line %d prints %q", script.name, i+1, stdout)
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

// defaults adds the value of each setting that nobody has set.
func (s *surface) defaults() {
	var all []struct{ Variable, Value string }
	if err := json.Unmarshal([]byte(s.run("collector config --json").stdout), &all); err != nil {
		s.t.Fatal(err)
	}
	for _, v := range all {
		s.add("default %s=%s", v.Variable, v.Value)
	}
}

var (
	// question matches a documented command that reads a log, without its comment.
	question = regexp.MustCompile(`(?m)^[$ ]*(collector (?:logs|query|errors|fields|jobs|verify)\b[^#|\n]*?) *(?:#.*)?$`)
	// endless matches those that follow or need a server, and synopses.
	endless = regexp.MustCompile(` -f\b|--follow|--nats-url|\[|\\$`)
)

// documented runs the release's documented questions on one directory, which the release's demo has written. Their exit codes
// and machine-readable answers must agree in full; keys may be added.
func (s *surface) documented(path string) {
	dir := demoOf(s.t, s.old)
	lines := matches(question.String(), shell(s.t, s.old.src, `cat README.md docs/*.md docs/how-to/*.md`))
	if _, err := os.Stat(filepath.Join(s.old.src, "docs/examples/losses")); err == nil {
		lines = append(lines, "losses")
	}
	for _, line := range slices.DeleteFunc(lines, endless.MatchString) {
		text := line == "losses" || strings.Contains(line, "--csv")
		if !text && !strings.Contains(line, "--json") {
			line += " --json"
		}
		code, stdout := s.sh(dir, path, line)
		s.add("%s exits %d", line, code)
		if text || strings.HasPrefix(line, "collector logs") {
			s.answer(line, "", fmt.Sprintf("%.8x", sha256.Sum256([]byte(stdout))))
			continue
		}
		var v any
		_ = json.Unmarshal([]byte(stdout), &v) // nil after an error
		s.answer(line, "", v)
	}
}

// answer adds each value of a JSON document. What follows " = " differs from demo to demo, and is no part of an exception.
func (s *surface) answer(line, path string, v any) {
	switch v := v.(type) {
	case nil:
	case map[string]any:
		for key, member := range v {
			s.answer(line, path+"."+key, member)
		}
	case []any:
		for i, element := range v {
			s.answer(line, fmt.Sprintf("%s[%d]", path, i), element)
		}
	default:
		s.add("answer %s: %s = %#v", line, path, v)
	}
}

// demos has the directory of each release's demo.
var demos = map[string]string{}

func demoOf(t *testing.T, old tree) string {
	if demos[old.name] == "" {
		dir := must(os.MkdirTemp(scratch, "demo"))
		line := "embedded"
		if strings.Contains(old.page("commands.md"), "--trials") {
			line += " --trials 30"
		}
		old.run(t, dir, line, "LOGBRAID_CLOSE_TIMEOUT=1m")
		demos[old.name] = dir
	}
	return demos[old.name]
}
