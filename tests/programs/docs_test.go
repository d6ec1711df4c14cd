//go:build integration && unix

package programs

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func (j *job) listings() *listing.Shell {
	const groupID = `\b[0-9a-f]{6}\b`
	return &listing.Shell{T: j.T, Dir: j.dir, Env: j.env, Mask: listing.Varying(`run=\S+`, groupID)}
}

// Each script of the guide is followed by the commands that run it, and their output.
func TestPythonGuide(t *testing.T) {
	long.Costly(t)
	j := newScript(t)
	sh := j.listings()
	sh.Env = append(sh.Env, "PYTHON="+j.python("sys"))
	sh.Setup = `python3() { command "$PYTHON" "$@"; }`
	for pair := range slices.Chunk(listing.Read(t, "../../docs/guides/python.md").All(), 2) {
		t.Run(pair[0].File(), func(t *testing.T) {
			sh.T = t
			for _, module := range []string{"loguru", "pandas"} {
				if strings.Contains(pair[0].Text, module) && sh.Start("python3 -c 'import "+module+"'").Wait() != 0 {
					t.Skip("needs", module)
				}
			}
			sh.Run(pair...)
		})
	}
	j.equal("orders", len(j.log().with("order placed")), 100)
	j.equal("a secret in the log", strings.Contains(j.read("logs/app.jsonl"), "s3cret"), false)
}

// A pool keeps a task's exception in its result, so the guide's script must read that.
func TestPythonGuidePoolLogsException(t *testing.T) {
	j := newScript(t)
	search := listing.Read(t, "../../docs/guides/python.md").With("# search.py").Text
	j.write("search.py", strings.Replace(search, "ctypes.memset(0, 0, 1)", `raise ValueError("diverged")`, 1))
	j.equal("exit code", j.program(j.python("ctypes"), "search.py").Wait(), 1)
	named := 0
	for _, r := range j.log() {
		if r.has("ValueError: diverged") && r.has(`"trial":17`) {
			named++
		}
	}
	j.equal("exceptions with their trial in "+j.log().messages(), named, 1)
}

// The Python listings of the module's README run as plain scripts. The first logs an order with its fields.
func TestPythonReadmeExamples(t *testing.T) {
	j := newScript(t)
	for _, b := range listing.Read(t, "../../python/README.md").All() {
		if b.Language == "python" {
			j.equal("stderr", j.script(b.Text).Stderr(), "")
		}
	}
	log := j.log().with("order placed")
	j.equal("records", len(log), 1)
	j.equal(log[0].String(), log[0].has(`"logger":"orders","msg":"order placed","id":`), true)
}

// withEachMaster runs test with a frame whose master m comes from the call start, and with one under embedded.Main.
func withEachMaster(t *testing.T, start, setup string, test func(*testing.T, listing.Frame)) {
	long.Costly(t)
	needs.Program(t, "go")
	t.Parallel()
	start = "m, err := " + start + "\nif err != nil {\nreturn err\n}\ndefer m.Close(ctx)\n"
	t.Run("started", func(t *testing.T) { test(t, listing.Frame{Own: `^$`, Setup: start + setup}) })
	t.Run("Main", func(t *testing.T) { test(t, listing.Frame{Own: `^$`, Setup: setup, Main: true}) })
}

func TestGoMasterGuide(t *testing.T) {
	const setup = "slog.SetDefault(slog.New(publisher.Default().SlogHandler()))"
	withEachMaster(t, "embedded.FromEnv(ctx)", setup, func(t *testing.T, frame listing.Frame) {
		sh := newScript(t).listings()
		sh.Env = append(sh.Env, "LOGBRAID_FSYNC=") // embedded.Start would warn that it ignores the variable
		sh.RunGo(listing.Read(t, "../../docs/guides/go-master.md").All(), frame, "./etl")
	})
}

// The fragments of other guides that show no output, and the example that reads its own job. Each runs twice in one
// directory, in a master whose worker has logged an order.
func TestGoSnippetsInGuidesRun(t *testing.T) {
	consumers := listing.Read(t, "../../docs/guides/consumers.md")
	levels := listing.Read(t, "../../docs/guides/errors.md")
	_, body, _ := strings.Cut(testutil.ReadFile(t, "../../docs/examples/ownjob/main.go"), "m *embedded.Master) error {\n")
	total := listing.Listing{Language: "go", Text: strings.ReplaceAll(strings.TrimSuffix(body, "}\n"), "\t", "")}
	blocks := []listing.Listing{total, consumers.With("logger=etl.*"), levels.With("ChangeLevels")}
	shown := []string{"...\n...[w1] order N\n...\n", "", "... workers log more\n"} // their number depends on a timeout
	const start = `embedded.Start(ctx, embedded.Config{Dir: "logs", App: "shop"})`
	const setup = `w, err := m.Publisher("w1")
if err != nil {
	return err
}
w.Logger("orders").Info("order " + os.Args[1])
if err := w.Flush(ctx); err != nil {
	return err
}`
	withEachMaster(t, start, setup, func(t *testing.T, frame listing.Frame) {
		program := frame.Build(t, blocks)
		for i, b := range blocks {
			dir := t.TempDir()
			for _, order := range []string{"1", "2"} {
				p := harness.Start(t, harness.Command{Args: []string{program, order}, Dir: dir, Env: []string{fmt.Sprint("LISTING=", i)}})
				p.WaitOK()
				if want := strings.Replace(shown[i], "order N", "order "+order, 1); !listing.Matches(want, p.Stdout()) {
					t.Errorf("%sprints\n%s\nwant\n%s", b.Text, p.Stdout(), want)
				}
				if n := strings.Count(p.Stdout(), "stdout[w2]"); b == total && n != 500 {
					t.Errorf("the master has read %d records of its worker, want 500", n)
				}
			}
		}
	})
}
