//go:build unix

package examples

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// replay saves the Python listings in dir, and checks the console listings there. It returns the number of the latter.
func replay(t *testing.T, dir string, listings []listing.Listing) (n int) {
	t.Helper()
	totals := `\b(last_seq|recovered)=\d+|\b\d\d+ (records|lines)\b` // they depend on the moment of a crash
	sh := listing.Shell{T: t, Dir: dir, Env: installedEnv(t), Mask: listing.Varying(totals)}
	for _, l := range listings {
		switch l.Language {
		case "python":
			sh.Run(l)
		case "console":
			sh.Run(l)
			n++
		}
	}
	return n
}

// installedEnv is the environment of a user who has installed the command and the Python module.
func installedEnv(t *testing.T) []string {
	t.Helper()
	python, err := filepath.Abs("../../python")
	testutil.Must(t, err)
	return []string{"PATH=" + filepath.Dir(harness.Program(t, "logbraid")) + ":" + os.Getenv("PATH"), "PYTHONPATH=" + python, "PYTHONDONTWRITEBYTECODE=1"}
}

func TestReadmeOutput(t *testing.T) {
	long.Costly(t)
	needs.Program(t, "python3")
	t.Parallel()
	dir := t.TempDir()
	testutil.Must(t, os.CopyFS(filepath.Join(dir, "docs/examples/python"), os.DirFS("python")))
	testedElsewhere := func(b listing.Listing) bool { // by TestHangExample and TestReadmeGoCrash
		return strings.Contains(b.Text, "$ logbraid tasks") || strings.Contains(b.Text, goCrash)
	}
	if n := replay(t, dir, slices.DeleteFunc(listing.Read(t, "../../README.md").All(), testedElsewhere)); n < 3 {
		t.Errorf("only %d console listings", n)
	}
}

const goCrash = "exit status 2 with trial=17"

func TestReadmeGoCrash(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	dir := t.TempDir()
	shell(t, ".", []string{"DIR=" + dir}, `go build -o "$DIR/crash" ./crash`)
	shell(t, dir, nil, "PATH=.:$PATH crash || test $? = 1") // found in the current directory, as cmd.exe finds it
	replay(t, dir, []listing.Listing{listing.Read(t, "../../README.md").With(goCrash)})
}

// firstSteps returns the page's listings from before its Go program, and those after it.
func firstSteps(t *testing.T) (before, after []listing.Listing) {
	t.Helper()
	all := listing.Read(t, "../start/first-steps.md").All()
	i := slices.IndexFunc(all, func(b listing.Listing) bool { return b.Language == "go" })
	if i < 0 {
		t.Fatal("the page has no Go program")
	}
	return all[:i], all[i+1:]
}

func TestFirstStepsWithPythonAndACommand(t *testing.T) {
	long.Costly(t)
	needs.Program(t, "python3")
	t.Parallel()
	listings, _ := firstSteps(t)
	if n := replay(t, t.TempDir(), listings); n < 6 {
		t.Errorf("only %d console listings", n)
	}
}

// The Go steps run as listed, except that the test builds the program in this module, and waits for the workers instead of sleeping.
func TestTutorialRuns(t *testing.T) {
	long.Costly(t)
	needs.Program(t, "ps")
	t.Parallel()
	_, steps := firstSteps(t)
	if len(steps) != 4 {
		t.Fatalf("%d listings after the program, want four: build, run, kill, run again", len(steps))
	}
	dir := t.TempDir()
	build := strings.TrimPrefix(strings.TrimSpace(steps[0].Text), "go mod tidy\n")
	shell(t, ".", []string{"DIR=" + dir}, build+` -o "$DIR/loader" ./tutorial`)
	replay(t, dir, steps[1:2])
	const untilAllLog = `for w in w1 w2 w3; do
		until logbraid logs --job 2 --worker $w | grep -q 'row loaded' && [ $(wc -l <pids) = 3 ]; do kill -0 $!; sleep 0.05; done
	done`
	// kill signals one process after another, and a running worker could warn of the lost master in between.
	const freezeWorkers = `
	for pid in $(cat pids); do
		kill -STOP $pid
		until ps -o stat= -p $pid | grep -q T; do kill -0 $pid; sleep 0.01; done
	done`
	shell(t, dir, installedEnv(t), strings.Replace(steps[2].Text, "sleep 4", untilAllLog+freezeWorkers, 1)+"wait")
	replay(t, dir, steps[3:])
}

// The README's analytics commands answer for the demo's log. "serve" is left out, since it does not end.
func TestReadmeAnalytics(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	script, _, _ := strings.Cut(listing.Read(t, "../../README.md").With("logbraid serve").Text, "logbraid serve")
	dir := t.TempDir()
	env := append(installedEnv(t), "LOGBRAID_CLOSE_TIMEOUT=5m")
	shell(t, dir, env, "logbraid demo --trials 12")
	want := regexp.MustCompile(`^(.* gain=(-|0\b).*\n){5}trial +count +sum\(gain\)\n( +\d+ +\d+ +\S+\n){10}.*each once\ncomplete$`)
	if got := shell(t, dir, env, script); !want.MatchString(got) {
		t.Errorf("want five losing trades, ten trials and a complete log:\n%s", got)
	}
}

// tests/windows expects the same answers from cmd.exe.
func TestReadmeQueriesInUnixShell(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	const sample = "../../tests/windows/testdata/readme"
	script, _, _ := strings.Cut(listing.Read(t, "../../README.md").With("logbraid serve").Text, "logbraid verify")
	want := strings.TrimSpace(testutil.ReadFile(t, sample+"/answers.txt"))
	if got := shell(t, sample, installedEnv(t), script); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
