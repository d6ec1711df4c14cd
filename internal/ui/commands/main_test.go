//go:build unix

package commands

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// asProgram is the variable that makes the test binary act as the collector program.
const asProgram = "COLLECTOR_TEST_AS_PROGRAM"

func TestMain(m *testing.M) {
	if os.Getenv(asProgram) != "" {
		os.Unsetenv(asProgram)
		os.Args[0] = "collector"
		os.Exit(cli.Run(context.Background(), NewCollectorRoot(os.Args[1:]...), os.Args[1:]))
	}
	harness.Main(m.Run, nil)
}

// startProgram starts the real program in dir. The only LOGBRAID_ and NATS_ variables that it sees are those in env.
func startProgram(t *testing.T, dir string, env []string, args ...string) *harness.Process {
	t.Helper()
	exe, err := os.Executable()
	testutil.Must(t, err)
	return harness.Start(t, harness.Command{
		Name: "collector",
		Args: append([]string{exe}, args...),
		Env:  append([]string{asProgram + "=1"}, env...),
		Dir:  dir,
	})
}

// runProgram runs the program until it exits.
func runProgram(t *testing.T, dir string, env []string, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	p := startProgram(t, dir, env, args...)
	code = p.Wait()
	return code, p.Stdout(), p.Stderr()
}

func TestUsageErrors(t *testing.T) {
	for _, tt := range []struct {
		args []string
		want string
	}{
		{[]string{"collekt"}, `unknown command "collekt"`},
		{[]string{"stat"}, "did you mean stats?"},
		{[]string{"run", "extra"}, "extra"},
		{[]string{"--fsycn", "1s"}, "did you mean --fsync?"},
		{[]string{"run", "--handlers", "console://"}, "did you mean --handler?"},
		{[]string{"--dir"}, "needs an argument"},
		{[]string{"--nats-token", "secret"}, "unknown flag"},
	} {
		code, stdout, stderr := runProgram(t, t.TempDir(), nil, tt.args...)
		if code != 2 || stdout != "" || !strings.Contains(stderr, tt.want) {
			t.Errorf("%q: exit code %d, stdout %q, stderr:\n%s\nwant 2 and %q", tt.args, code, stdout, stderr, tt.want)
		}
	}
}

func TestVersion(t *testing.T) {
	code, stdout, stderr := runProgram(t, t.TempDir(), nil, "--version")
	if code != 0 || !strings.HasPrefix(stdout, "logbraid collector ") || stderr != "" {
		t.Errorf("exit code %d, %q, %q", code, stdout, stderr)
	}
}

func TestShellCompletion(t *testing.T) {
	code, stdout, _ := runProgram(t, t.TempDir(), nil, "completion", "bash")
	if code != 0 || !strings.Contains(stdout, "__start_collector") {
		t.Errorf("exit code %d, %d bytes", code, len(stdout))
	}
}

func TestConfigCommandShowsValuesAndOrigins(t *testing.T) {
	const secret = "s3cr3t"
	env := []string{"LOGBRAID_FSYNC=always", "NATS_USER=u", "NATS_PASSWORD=" + secret, "NATS_URL=nats://127.0.0.1:4333", "LOGBRAID_BUFFER=16MiB"}
	dir := t.TempDir() // config checks that it can be written to
	args := []string{"config", "--dir", dir, "--handler", "json://" + dir + "/a.jsonl", "--handler", "console://stderr"}

	code, stdout, stderr := runProgram(t, t.TempDir(), env, args...)
	if code != 0 || stderr != "" {
		t.Fatalf("exit code %d, %s", code, stderr)
	}
	rows := make(map[string]string)
	for line := range strings.Lines(stdout) {
		f := strings.Fields(line)
		rows[f[0]] = strings.Join(f[1:], " ")
	}
	want := map[string]string{
		"LOGBRAID_DIR":           dir + " --dir",
		"LOGBRAID_HANDLERS":      "json://" + dir + "/a.jsonl console://stderr --handler",
		"LOGBRAID_FSYNC":         "always LOGBRAID_FSYNC",
		"LOGBRAID_NATS_URL":      "nats://127.0.0.1:4333 NATS_URL",
		"LOGBRAID_NATS_USER":     "u NATS_USER",
		"LOGBRAID_NATS_PASSWORD": "xxxxx NATS_PASSWORD",
		"LOGBRAID_PREFIX":        "logs default",
		"LOGBRAID_HTTP":          "off default",
	}
	for name, text := range want {
		if rows[name] != text {
			t.Errorf("%s: %q, want %q", name, rows[name], text)
		}
	}

	_, asJSON, _ := runProgram(t, t.TempDir(), env, append(args, "--json")...)
	var list []struct{ Variable, Value, Origin string }
	testutil.Must(t, json.Unmarshal([]byte(asJSON), &list))
	if i := slices.IndexFunc(list, func(s struct{ Variable, Value, Origin string }) bool { return s.Variable == "LOGBRAID_DIR" }); i < 0 || list[i].Value != dir || list[i].Origin != "--dir" {
		t.Errorf("JSON: %+v", list)
	}
	if strings.Contains(stdout+asJSON, secret) {
		t.Error("a secret is shown")
	}
}

// With nothing set, "config" shows the defaults.
func TestConfigMasksOnlyTheSecretsOfHandlers(t *testing.T) {
	env := []string{"LOGBRAID_HANDLERS=json://logs/a.jsonl otlp://me:s3cr3t@127.0.0.1?level=warn&header=key:s3cr3t"}
	const want = "json://logs/a.jsonl otlp://xxxxx@127.0.0.1?level=warn&header=xxxxx "
	code, stdout, stderr := runProgram(t, t.TempDir(), env, "config")
	if code != 0 || !strings.Contains(stdout, want) {
		t.Errorf("got exit code %d, want 0 and %q:\n%s%s", code, want, stdout, stderr)
	}
}

func TestConfigShowsDefaults(t *testing.T) {
	code, stdout, _ := runProgram(t, t.TempDir(), nil, "config")
	for _, want := range []string{"nats://127.0.0.1:4222", "json://logs/app.jsonl file://logs/app.log console://stderr?level=warn"} {
		if code != 0 || !strings.Contains(stdout, want) {
			t.Errorf("exit code %d, %q is missing in:\n%s", code, want, stdout)
		}
	}
}

func TestConfigCommandReportsInvalidSettings(t *testing.T) {
	code, stdout, stderr := runProgram(t, t.TempDir(), []string{"LOGBRAID_DELIVERY=pigeon"}, "config")
	if code != 2 || !strings.Contains(stdout, "LOGBRAID_DIR") || !strings.Contains(stderr, `LOGBRAID_DELIVERY="pigeon": must be direct or stream`) {
		t.Errorf("exit code %d\n%s\n%s", code, stdout, stderr)
	}
}

// All problems are reported at once, and nothing is created or started.
func TestInvalidSettingsAreReportedTogether(t *testing.T) {
	const secret = "s3cr3t"
	dir := t.TempDir()
	testutil.Must(t, os.WriteFile(filepath.Join(dir, "file"), nil, 0o600))
	env := []string{
		"LOGBRAID_NATS_URL=mqtt://u:" + secret + "@127.0.0.1",
		"LOGBRAID_NATS_TOKEN_FILE=no-such-file",
		"LOGBRAID_PREFIX=logs.*",
		"LOGBRAID_FSYNC=sometimes",
		"LOGBRAID_HNADLERS=console://",
		"LOGBRAID_HTTP=127.0.0.1:http-ish",
		"LOGBRAID_DIAGNOSTICS=",
	}
	args := []string{
		"run",
		"--dir", "file/logs",
		"--close-timeout", "soon",
		"--handler", "syslog://localhost",
		"--handler", "json://logs/a.jsonl?rotate=10xB",
		"--handler", "file://logs/a.log?level=loud",
		"--handler", "json://file/sub/b.jsonl",
	}
	code, stdout, stderr := runProgram(t, dir, env, args...)
	if code != 2 || stdout != "" {
		t.Errorf("exit code %d, stdout %q", code, stdout)
	}
	for _, want := range []string{
		`LOGBRAID_NATS_URL="mqtt://xxxxx@127.0.0.1": the scheme must be nats`,
		`LOGBRAID_NATS_TOKEN_FILE="no-such-file": `,
		`LOGBRAID_PREFIX="logs.*": not a subject prefix`,
		`LOGBRAID_FSYNC="sometimes": `,
		`LOGBRAID_HNADLERS: there is no such setting; did you mean LOGBRAID_HANDLERS?`,
		`LOGBRAID_HTTP="127.0.0.1:http-ish": `,
		`--dir="file/logs": `,
		`--close-timeout="soon": not a duration`,
		`--handler="syslog://localhost": `,
		`--handler="json://logs/a.jsonl?rotate=10xB": rotate: `,
		`--handler="file://logs/a.log?level=loud": level: `,
		`--handler="json://file/sub/b.jsonl": `,
	} {
		if !strings.Contains(stderr, want) {
			t.Errorf("this is not told: %s", want)
		}
	}
	if strings.Contains(stderr, secret) || strings.Contains(stderr, "DIAGNOSTICS") || strings.Count(stderr, "(example: ") < 8 {
		t.Error("told wrongly")
	}
	if t.Failed() {
		t.Logf("stderr:\n%s", stderr)
	}
	if entries, err := os.ReadDir(dir); err != nil || len(entries) != 1 {
		t.Errorf("something was made: %v, %v", entries, err)
	}
}
