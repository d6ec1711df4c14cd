//go:build unix

package embedded

import (
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// envOfWorker runs a worker "load" after prepare, and returns its environment.
func envOfWorker(t *testing.T, m *Master, prepare func(*Cmd)) map[string]string {
	t.Helper()
	cmd := m.Command(t.Context(), "load", "env")
	cmd.Stderr = io.Discard // a relay would remove secrets
	prepare(cmd)
	return environment(strings.Split(string(testutil.Value(cmd.Output())), "\n"))
}

func TestAppendedEnvironKeepsRecordsInTheLog(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("LOGBRAID_DIR", dir)
	t.Setenv("LOGBRAID_BUFFER_DIR", t.TempDir())
	t.Setenv("LOGBRAID_WORKER", "boss")
	m := testutil.Value(FromEnv(t.Context()))
	cmd := m.Command(t.Context(), "load", os.Args[0])
	cmd.Env = append(cmd.Env, "EMBEDDED_TEST_ROLE=leave")
	cmd.Env = append(cmd.Env, os.Environ()...)
	testutil.Must(t, cmd.Run())
	testutil.Must(t, m.Close(testutil.Context(t)))
	if n := count(readLog(t, dir), func(e entry) bool { return e.Msg == "step" && e.Worker == "load" }); n != 10 {
		t.Errorf("got %d records of the worker, want 10", n)
	}
}

func TestSingleVariableOverridesButEnvironDoesNot(t *testing.T) {
	const token = "abcabcabcabcabcabc"
	t.Setenv("LOGBRAID_WORKER", "boss")
	t.Setenv("LOGBRAID_HTTP_TOKEN", token)
	t.Setenv("COLOR", "red")
	cfg := testConfig(t.TempDir())
	cfg.HTTP, cfg.HTTPToken = "127.0.0.1:0", token
	m := start(t, cfg)
	all := os.Environ()
	passOn := []string{"LOGBRAID_HTTP_TOKEN=" + token}
	for name, c := range map[string]struct {
		appended      []string
		worker, token string
	}{
		"nothing":                {nil, "load", ""},
		"the master's token":     {passOn, "load", token},
		"the master's name":      {[]string{"LOGBRAID_WORKER=boss"}, "boss", ""},
		"Environ":                {all, "load", ""},
		"Environ twice":          {slices.Concat(all, all), "load", ""},
		"Environ and the token":  {slices.Concat(all, passOn), "load", token},
		"the token and Environ":  {slices.Concat(passOn, all), "load", token},
		"a name and Environ":     {append([]string{"LOGBRAID_WORKER=x"}, all...), "x", ""},
		"a default, and Environ": {append([]string{"COLOR=blue"}, all...), "load", ""},
	} {
		env := envOfWorker(t, m, func(cmd *Cmd) { cmd.Env = append(cmd.Env, c.appended...) })
		got := []string{env["LOGBRAID_WORKER"], env["LOGBRAID_HTTP_TOKEN"], env["COLOR"]}
		if want := []string{c.worker, c.token, "red"}; !slices.Equal(got, want) {
			t.Errorf("after appending %s: got %q, want %q", name, got, want)
		}
	}

	env := envOfWorker(t, m, func(cmd *Cmd) {
		cmd.Env = append(cmd.Env, os.Environ()...)
		t.Setenv("COLOR", "green")
		cmd.Env = append(cmd.Env, os.Environ()...)
	})
	if env["LOGBRAID_WORKER"] != "load" || env["COLOR"] != "green" {
		t.Errorf("after a change of the environment: got %q and %q, want load and green", env["LOGBRAID_WORKER"], env["COLOR"])
	}
}
