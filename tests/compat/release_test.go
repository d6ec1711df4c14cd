//go:build unix

// Package compat is the compatibility gate. It builds each release in releases.txt from git history, and checks that what
// the release offered is still there and behaves as it did, and that what it stored opens whole.
//
//	TEST_LONG=1 go test ./tests/compat
package compat

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/logbraid/logbraid/tests/harness"
	"github.com/logbraid/logbraid/tests/long"
)

// scratch is a directory for what several tests use.
var scratch string

func TestMain(m *testing.M) {
	harness.Main(func() int {
		scratch = must(os.MkdirTemp("", "compat"))
		defer os.RemoveAll(scratch)
		return m.Run()
	}, nil)
}

// A tree is a version's source, and its built commands.
type tree struct{ name, src, bin string }

func (v tree) command(name string) string { return filepath.Join(v.bin, name) }

func current(t *testing.T) tree {
	return tree{"current", must(filepath.Abs("../..")), filepath.Dir(harness.Program(t, "collector"))}
}

func must[V any](v V, err error) V {
	if err != nil {
		panic(err)
	}
	return v
}

// listed returns the lines of a file that are no comments; none if there is no such file.
func listed(path string) []string {
	text, _ := os.ReadFile(path)
	return slices.DeleteFunc(strings.Split(string(text), "\n"), func(line string) bool { return line == "" || line[0] == '#' })
}

func eachRelease(t *testing.T, test func(*testing.T, tree)) {
	long.Only(t) // .ci/run has a step for it
	commits := listed("releases.txt")
	if len(commits) == 0 {
		t.Fatal("releases.txt lists no release")
	}
	for _, commit := range commits {
		t.Run(commit, func(t *testing.T) { test(t, release(t, commit)) })
	}
}

// release builds a commit, once: the result is kept in the user's cache directory.
func release(t *testing.T, commit string) tree {
	t.Helper()
	cache := filepath.Join(must(os.UserCacheDir()), "logbraid-releases")
	dir := filepath.Join(cache, commit)
	if _, err := os.Stat(dir); err != nil {
		shell(t, "../..", `mkdir -p "$1"; new=$(mktemp -d "$1/new.XXXXXX"); mkdir "$new/src"; git archive "$2" | tar -x -C "$new/src"
			go -C "$new/src" build -o ../bin/ ./cmd/...; mv "$new" "$1/$2"`, cache, commit)
	}
	return tree{commit, filepath.Join(dir, "src"), filepath.Join(dir, "bin")}
}

func shell(t *testing.T, dir, script string, args ...string) string {
	t.Helper()
	cmd := exec.Command("sh", append([]string{"-ec", script, "sh"}, args...)...)
	var stderr strings.Builder
	cmd.Dir, cmd.Stderr = dir, &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", script, err, &stderr)
	}
	return string(out)
}

// A result is how a command has ended.
type result struct {
	code           int
	stdout, stderr string
}

// run runs a command line of the tree, such as "collector stats", to its end.
func (v tree) run(t *testing.T, dir, line string, env ...string) result {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), harness.Guard)
	defer cancel()
	args := strings.Fields(line)
	var stdout, stderr strings.Builder
	cmd := exec.CommandContext(ctx, v.command(args[0]), args[1:]...)
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = dir, append([]string{"PATH=" + os.Getenv("PATH"), "HOME=" + dir}, env...), &stdout, &stderr
	if err := cmd.Run(); cmd.ProcessState == nil || ctx.Err() != nil {
		t.Fatalf("%s %s: %v\n%s", v.name, line, err, &stderr)
	}
	return result{cmd.ProcessState.ExitCode(), stdout.String(), stderr.String()}
}

func (v tree) start(t *testing.T, dir, line string, env ...string) *harness.Process {
	t.Helper()
	args := strings.Fields(line)
	args[0] = v.command(args[0])
	return harness.Start(t, harness.Command{Name: v.name + " " + line, Args: args, Dir: dir, Env: env})
}

// matches returns the distinct first groups of a pattern in a text.
func matches(pattern, text string) []string {
	var all []string
	for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		all = append(all, m[1])
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// source is the tree's product as one text.
func (v tree) source(t *testing.T) string {
	return shell(t, v.src, `find cmd internal pkg -name '*.go' ! -name '*_test.go' -exec cat {} +`)
}

func (v tree) page(name string) string {
	return string(must(os.ReadFile(filepath.Join(v.src, "docs", name))))
}

// newest is the release that wins a conflict.
func newest(t *testing.T) tree {
	releases := listed("releases.txt")
	return release(t, releases[len(releases)-1])
}

// exception is a break as the lists name it: without values and positions, which differ from run to run.
func exception(fact string) string {
	name, _, _ := strings.Cut(fact, " = ")
	return regexp.MustCompile(`\[\d+\]`).ReplaceAllString(name, "[]")
}

// report fails for each break of a release by today's code. A listed conflict is excused only if the newest release has that
// break too; it is listed by its beginning. A line of corrected.txt is a regular expression.
func report(t *testing.T, old tree, breaksBy func(tree) []string) {
	t.Helper()
	conflicts, corrected := listed(filepath.Join("testdata", old.name+".conflicts")), listed("testdata/corrected.txt")
	inNewest := sync.OnceValue(func() (names []string) {
		for _, b := range breaksBy(newest(t)) {
			names = append(names, exception(b))
		}
		return names
	})
	told := map[string]bool{}
	for _, b := range breaksBy(current(t)) {
		name := exception(b)
		switch {
		case told[name]:
		case slices.ContainsFunc(corrected, func(pattern string) bool { return regexp.MustCompile(pattern).MatchString(name) }):
		case !slices.ContainsFunc(conflicts, func(start string) bool { return strings.HasPrefix(name, start) }):
			t.Errorf("broken: %s", b)
		case !slices.Contains(inNewest(), name):
			t.Errorf("listed as a conflict, but the newest release keeps it: %s", b)
		}
		told[name] = true
	}
}
