//go:build unix

package embedded

import (
	"maps"
	"os"
	"path/filepath"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestSetenvLastsUntilClose(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("LOGBRAID_HANDLERS", "json://logs/own.jsonl")
	t.Setenv("LOGBRAID_HUB", "")
	before := environment(os.Environ())
	checkUnchanged := func(when string) {
		t.Helper()
		if !maps.Equal(environment(os.Environ()), before) {
			t.Fatalf("the environment has changed %s", when)
		}
	}
	for range 2 {
		m := testutil.Value(FromEnv(t.Context()))
		checkUnchanged("without Setenv")
		m.Setenv("first")
		m.Setenv("web")
		testutil.Must(t, testutil.Self("EMBEDDED_TEST_ROLE=worker").Run())
		env := envOfWorker(t, m, func(c *Cmd) { c.Env = append(c.Env, os.Environ()...) })
		if env["LOGBRAID_WORKER"] != "load" || filepath.Base(env["LOGBRAID_NATS_TOKEN_FILE"]) != "load" {
			t.Errorf("Command's worker is %q with the token %q, want load", env["LOGBRAID_WORKER"], env["LOGBRAID_NATS_TOKEN_FILE"])
		}
		testutil.Must(t, m.Close(testutil.Context(t)))
		m.Setenv("late")
		checkUnchanged("after Close")
	}
	all := parseLog(t, readFile(t, "logs/own.jsonl"))
	if n := count(all, func(e entry) bool { return e.Msg == "step" && e.Worker == "web" }); n != 20 {
		t.Errorf("got %d records of the children, want 20", n)
	}
}

func TestSetenvOfTwoMastersAndTheProgram(t *testing.T) {
	first, second := start(t, testConfig(t.TempDir())), start(t, testConfig(t.TempDir()))
	t.Setenv("LOGBRAID_APP", "old")
	want := environment(append(os.Environ(), "LOGBRAID_APP=new"))
	first.Setenv("a")
	second.Setenv("b")
	testutil.Must(t, os.Setenv("LOGBRAID_APP", "new"))
	testutil.Must(t, first.Close(testutil.Context(t)))
	if got := os.Getenv("LOGBRAID_WORKER"); got != "b" {
		t.Errorf("got the worker %q, want that of the open master", got)
	}
	testutil.Must(t, second.Close(testutil.Context(t)))
	if !maps.Equal(environment(os.Environ()), want) {
		t.Error("want the first environment, with the program's own change")
	}
}
