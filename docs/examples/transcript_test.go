//go:build unix

package examples

import (
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// replay saves the Python listings in dir, and checks the console listings there. It returns the number of the latter.
func replay(t *testing.T, dir string, listings []listing.Listing) (n int) {
	t.Helper()
	sh := listing.Shell{T: t, Dir: dir, Env: installedEnv(t), Mask: listing.Varying()}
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

func readme(t *testing.T) listing.Page { return listing.Read(t, "../../README.md") }

func TestReadmeOwnProgram(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	replay(t, t.TempDir(), []listing.Listing{readme(t).With("$ logbraid run")})
}

func TestReadmePython(t *testing.T) {
	long.Costly(t)
	needs.Program(t, "python3")
	t.Parallel()
	replay(t, t.TempDir(), []listing.Listing{readme(t).With("# search.py"), readme(t).With("$ python3 search.py")})
}

// The demo's trials are the same in each run.
func TestReadmeTableOfTrials(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	dir := t.TempDir()
	shell(t, dir, append(installedEnv(t), "LOGBRAID_CLOSE_TIMEOUT=5m"), "logbraid demo")
	replay(t, dir, []listing.Listing{readme(t).With("$ logbraid table")})
}

// The listing runs as shown, but on a free port. As a reader would, the test lets the collector start before it goes on.
func TestReadmeOwnServer(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	sh := listing.Shell{T: t, Dir: t.TempDir(), Strict: true, Mask: listing.Varying()}
	sh.Env = append(installedEnv(t), "LOGBRAID_CLOSE_TIMEOUT=5m")
	sh.Setup = "PATH=$PWD:$PATH"
	testutil.Build(t, filepath.Join(sh.Dir, "worker"), "./worker")
	testutil.Build(t, filepath.Join(sh.Dir, "nats-server"), "github.com/nats-io/nats-server/v2")

	session := readme(t).With("$ nats-server")
	session.Text = strings.ReplaceAll(session.Text, "4222", strconv.Itoa(freeport.Get(t)))
	for _, step := range session.Steps() {
		if !listing.Background(step.Command) {
			sh.Check(step.Command, step.Output)
			continue
		}
		sh.Start("exec " + strings.TrimSuffix(step.Command, " &\n"))
		if strings.Contains(step.Command, "logbraid collect") {
			harness.Until(t, "the collector", func() bool { return sh.Start("logbraid healthcheck --dir logs").Wait() == 0 })
		}
	}
}

func TestReadmeHandlers(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	env := append(installedEnv(t), "LOGBRAID_CLOSE_TIMEOUT=5m", "LOGBRAID_HANDLERS="+readme(t).With("default://").Text)
	const script = `logbraid run -q -- printf '{"level":"%s","tenant":"%s","msg":"late"}\n' info acme warn acme warn other >/dev/null
	grep -c late logs/app.log; cat logs/acme.log`
	const want = "3\n... WARN ... late tenant=acme\n"
	if got := shell(t, t.TempDir(), env, script); !listing.Matches(want, got) {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestCrashExampleNamesItsTrial(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	dir := t.TempDir()
	testutil.Build(t, filepath.Join(dir, "crash"), "./crash")
	shell(t, dir, nil, "PATH=.:$PATH crash || test $? = 1") // found in the current directory, as cmd.exe finds it
	const want = "worker failed: exit status 2 with trial=17"
	if got := shell(t, dir, installedEnv(t), `logbraid errors | grep -o "worker failed.*"`); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestExampleWithOneExecutable(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	dir := t.TempDir()
	testutil.Build(t, filepath.Join(dir, "loader"), "./tutorial")
	env := append(installedEnv(t), "LOGBRAID_CLOSE_TIMEOUT=5m")
	got := shell(t, dir, env, `./loader; logbraid query count --by worker --grep "row loaded" --csv | sort`)
	if want := "w1,100\nw2,100\nw3,100\nworker,count"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestFirstSteps(t *testing.T) {
	long.Costly(t)
	needs.Program(t, "python3")
	t.Parallel()
	if n := replay(t, t.TempDir(), listing.Read(t, "../start/first-steps.md").All()); n < 6 {
		t.Errorf("only %d console listings", n)
	}
}

// The README's analytics commands answer for the demo's log. "serve" is left out, since it does not end.
func TestReadmeAnalytics(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	script, _, _ := strings.Cut(readme(t).With("logbraid serve").Text, "logbraid serve")
	dir := t.TempDir()
	env := append(installedEnv(t), "LOGBRAID_CLOSE_TIMEOUT=5m")
	shell(t, dir, env, "logbraid demo --trials 12")
	want := regexp.MustCompile(`^(.* gain=(-|0\b).*\n){5}trial +run +count +sum\(gain\)\n( +\d+ +\w+ +\d+ +\S+\n){10}.*each once\ncomplete$`)
	if got := shell(t, dir, env, script); !want.MatchString(got) {
		t.Errorf("want five losing trades, ten trials and a complete log:\n%s", got)
	}
}

// tests/windows expects the same answers from cmd.exe.
func TestReadmeQueriesInUnixShell(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	const sample = "../../tests/windows/testdata/readme"
	script, _, _ := strings.Cut(readme(t).With("logbraid serve").Text, "logbraid verify")
	want := strings.TrimSpace(testutil.ReadFile(t, sample+"/answers.txt"))
	if got := shell(t, sample, installedEnv(t), script); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
