//go:build unix

package programs

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/listing"
	"github.com/logbraid/logbraid/tests/long"
	"github.com/logbraid/logbraid/tests/needs"
)

func (j *job) listings() listing.Shell { return listing.Shell{T: j.T, Dir: j.dir, Env: j.env} }

// Each script of the guide is followed by the commands that run it, and their output.
func TestPythonGuide(t *testing.T) {
	long.Costly(t)
	j := newScript(t)
	sh := j.listings()
	sh.Env = append(sh.Env, "PYTHON="+j.python("sys"))
	sh.StandIns = `python3() { command "$PYTHON" "$@"; }`
	for pair := range slices.Chunk(listing.Read(t, "../../docs/guides/python.md").All(), 2) {
		if slices.ContainsFunc([]string{"loguru", "pandas"}, func(module string) bool {
			return strings.Contains(pair[0].Text, module) && exec.Command(j.python("sys"), "-c", "import "+module).Run() != nil
		}) {
			t.Logf("%s needs a module that is not installed", pair[0].File())
			continue
		}
		sh.Run(pair[0])
		sh.Run(pair[1])
	}
	j.equal("orders", len(j.log().with("order placed")), 100)
	j.equal("a secret in the log", strings.Contains(j.read("logs/app.jsonl"), "s3cret"), false)
}

// The Python listings of the module's README run as plain scripts. The first logs an order with its fields.
func TestModuleReadme(t *testing.T) {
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

func TestGoMasterGuide(t *testing.T) {
	long.Costly(t)
	needs.Program(t, "go")
	sh := newScript(t).listings()
	sh.Env = append(sh.Env, "LOGBRAID_FSYNC=") // embedded.Start would warn that it ignores the variable
	sh.RunGo(listing.Read(t, "../../docs/guides/go-master.md").All(), listing.Frame{
		Own: `m, err :=`,
		Setup: `m, err := embedded.FromEnv(ctx)
if err != nil {
	return err
}
defer m.Close(ctx)
slog.SetDefault(slog.New(publisher.Default().SlogHandler()))`,
	}, "./etl")
}
