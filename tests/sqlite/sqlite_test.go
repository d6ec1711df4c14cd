//go:build integration && unix

// Package sqlite compares the answers of the reading commands, and of Python's read, with SQLite's. The comparison is in
// Python, whose standard library has SQLite.
//
//	TEST_FULL=1 go test -tags integration -v ./tests/sqlite -seed 7 -questions 2000
package sqlite

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/logbraid/logbraid/internal/admin/page"
	"github.com/logbraid/logbraid/internal/query/remote"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

var (
	seed      = flag.Uint64("seed", long.Seed(), "decides the records and the questions")
	questions = flag.Int("questions", long.Or(400, 4000), "how many questions are asked")
)

const token = "differential-test-token-0123456789"

func TestMain(m *testing.M) { harness.Main(m.Run, nil) }

func TestAnswersMatchSQLite(t *testing.T) {
	long.Full(t)
	python := needs.Program(t, "python3")
	if exec.Command(python, "-c", "import sqlite3, zoneinfo; zoneinfo.ZoneInfo('Europe/Berlin')").Run() != nil {
		t.Skip("needs Python 3.9 with sqlite3, and a time zone database")
	}
	dir := t.TempDir()
	here := testutil.Value(os.Getwd())
	run := func(script string, args ...string) []byte {
		t.Helper()
		args = append([]string{"-B", filepath.Join(here, "testdata", script), fmt.Sprint(*seed)}, args...)
		cmd := exec.CommandContext(t.Context(), python, args...)
		cmd.Dir = dir
		cmd.Env = append(cmd.Environ(),
			"PATH="+filepath.Dir(harness.Program(t, "logbraid"))+":"+os.Getenv("PATH"),
			"PYTHONPATH="+filepath.Join(here, "../../python"),
			"PYTHONUTF8=1",
			"LOGBRAID_HTTP_TOKEN="+token)
		output, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%s with -seed %d: %v\n%s", script, *seed, err, output)
		}
		return output
	}

	run("records.py")
	listen := page.ListenConfig{Address: "127.0.0.1:0", Token: token}
	server, err := page.ServeDirs(t.Context(), listen, []string{filepath.Join(dir, "a")})
	testutil.Must(t, err)
	defer server.Close()
	t.Logf("%s", run("questions.py", fmt.Sprint(*questions), remote.Name(server.URL)))
}
