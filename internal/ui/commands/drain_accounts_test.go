//go:build unix

package commands

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// twoAccounts is a server with the users prod and test, each in its own account, and one state directory for both.
type twoAccounts struct {
	t        *testing.T
	url, dir string
}

func startTwoAccounts(t *testing.T) twoAccounts {
	const config = `accounts { PROD { users = [{user: prod, password: p}] }, TEST { users = [{user: test, password: p}] } }`
	return twoAccounts{t, harness.StartServer(t, harness.ServerSpec{Config: config}).URL, t.TempDir()}
}

func (a twoAccounts) env(user string) []string {
	return []string{"XDG_STATE_HOME=" + a.dir, "LOGBRAID_NATS_USER=" + user, "LOGBRAID_NATS_PASSWORD=p"}
}

// run returns the standard error of a command, which gets the server as a flag.
func (a twoAccounts) run(user string, wantCode int, command string, args ...string) string {
	a.t.Helper()
	code, _, stderr := runProgram(a.t, a.dir, a.env(user), append([]string{command, "--nats-url", a.url}, args...)...)
	if code != wantCode {
		a.t.Fatalf("%s %q as %s: got exit code %d, want %d:\n%s", command, args, user, code, wantCode, stderr)
	}
	return stderr
}

// leave logs a line while the user has no collector, and returns the directory of the buffer.
func (a twoAccounts) leave(user, line string, flags ...string) string {
	a.t.Helper()
	a.run(user, 0, "exec", append(flags, "--close-timeout", "10ms", "--", "echo", line)...)
	left := bufferFiles(a.t, filepath.Join(a.dir, "logbraid", "*"))
	if len(left) != 1 {
		a.t.Fatalf("got the buffers %q, want one", left)
	}
	return filepath.Dir(left[0])
}

// collect starts the user's collector. The result counts a message in its log.
func (a twoAccounts) collect(user string, flags ...string) (count func(msg string) int) {
	dir := a.t.TempDir()
	untilStderr(a.t, startProgram(a.t, dir, append(a.env(user), "LOGBRAID_NATS_URL="+a.url), flags...), "msg=collecting")
	return func(msg string) int {
		return strings.Count(testutil.ReadFile(a.t, filepath.Join(dir, "logs", "app.jsonl")), `"msg":"`+msg+`"`)
	}
}

func TestWorkerKeepsBufferOfAnotherAccount(t *testing.T) {
	long.Costly(t)
	a := startTwoAccounts(t)
	dir := a.leave("prod", "customer")
	inTest := a.collect("test")
	if stderr := a.run("test", 0, "exec", "--", "echo", "trial"); !strings.Contains(stderr, "drain "+dir) {
		t.Errorf("want a warning that names %s, got:\n%s", dir, stderr)
	}
	// A wrapper passes its directory on to its command, which may log in as another user.
	if stderr := a.run("test", 0, "exec", "--buffer-dir", dir, "--", "echo", "trial"); stderr != "" {
		t.Errorf("want no second warning, got:\n%s", stderr)
	}

	inProd := a.collect("prod")
	a.run("prod", 0, "exec", "--", "true")
	if inTest("trial") != 2 || inTest("customer") != 0 || inProd("customer") != 1 {
		t.Errorf("got %d own and %d foreign records in the test log, and %d in production; want 2, 0 and 1",
			inTest("trial"), inTest("customer"), inProd("customer"))
	}
}

func TestDrainRefusesBufferOfAnotherAccount(t *testing.T) {
	a := startTwoAccounts(t)
	dir := a.leave("prod", "customer")
	inTest := a.collect("test")
	a.run("test", 0, "drain", a.dir)
	a.run("test", 0, "drain", "--any-log", a.dir) // it applies to the named directory alone
	if code, _, stderr := runProgram(t, dir, a.env("test"), "drain", "--nats-url", a.url, "."); code != 1 {
		t.Errorf("from within the directory: got exit code %d, want 1:\n%s", code, stderr)
	}
	stderr := a.run("test", 1, "drain", dir)
	advice := regexp.MustCompile(` (drain --any-log [^"]*)"`).FindStringSubmatch(stderr)
	if inTest("customer") != 0 || advice == nil {
		t.Fatalf("got %d foreign records, want none and a command in:\n%s", inTest("customer"), stderr)
	}

	if !strings.Contains(advice[1], a.url) {
		t.Fatalf("the command %q does not name the server", advice[1])
	}
	code, _, stderr := runProgram(t, a.dir, a.env("test"), strings.Fields(advice[1])...)
	if code != 0 || inTest("customer") != 1 {
		t.Errorf("%s: got exit code %d and %d records, want 0 and 1:\n%s", advice[1], code, inTest("customer"), stderr)
	}
}

func TestDrainTakesPrefixFromBuffer(t *testing.T) {
	a := startTwoAccounts(t)
	dir := a.leave("prod", "customer", "--prefix", "audit")
	inAudit := a.collect("prod", "--prefix", "audit")
	a.run("prod", 1, "drain", "--prefix", "logs", dir)
	a.run("prod", 0, "drain", dir)
	if n := inAudit("customer"); n != 1 {
		t.Errorf("got %d records, want 1", n)
	}
}
