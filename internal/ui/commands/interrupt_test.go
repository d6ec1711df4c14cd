//go:build unix

package commands

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// manyErrors returns records whose output, as lines, rows or groups, is more than a pipe holds. Each message is one long
// word: with many words, grouping them takes over 30 s of CPU time under the race detector.
func manyErrors(native bool) string {
	var b strings.Builder
	for n := range 600 {
		word := fmt.Sprintf("x%c%c%c", 'g'+n/100, 'g'+n/10%10, 'g'+n%10)
		fmt.Fprintf(&b, `{"time":"2020-11-21T10:00:00.000000000Z","level":"error","logger":%q,"msg":%q,"n":%d`,
			word, strings.Repeat(word, 125), n)
		if native {
			fmt.Fprintf(&b, `,"app":"etl","worker":"w","run":"AAAAAAAAAA","seq":%d`, n+1)
		}
		b.WriteString("}\n")
	}
	return b.String()
}

// A pipedRead is a command whose output is a pipe that the test controls.
type pipedRead struct {
	*exec.Cmd
	stdout io.ReadCloser
	stderr strings.Builder
}

func newPipedRead(t *testing.T, dir, args string) *pipedRead {
	r := &pipedRead{Cmd: exec.CommandContext(t.Context(), testutil.Value(os.Executable()), strings.Fields(args)...)}
	r.Dir = dir
	r.Env = append(os.Environ(), asProgram+"=1")
	r.Stderr = &r.stderr
	r.stdout = testutil.Value(r.StdoutPipe())
	return r
}

// watchdog kills a command that hangs. Each wait has its own, since a test may start many commands before it waits for the first.
func (r *pipedRead) watchdog() *time.Timer {
	return time.AfterFunc(testutil.Timeout, func() { _ = r.Process.Kill() })
}

func (r *pipedRead) startPrinting(t *testing.T) {
	testutil.Must(t, r.Start())
	defer r.watchdog().Stop()
	if _, err := bufio.NewReader(r.stdout).ReadByte(); err != nil {
		t.Fatalf("%q printed nothing: %v, %s", r.Args[1:], r.Wait(), &r.stderr)
	}
}

// expectEnd waits for the command, which has got sig.
func (r *pipedRead) expectEnd(t *testing.T, sig syscall.Signal, fails bool) {
	defer r.watchdog().Stop()
	err := r.Wait()
	status := r.ProcessState.Sys().(syscall.WaitStatus)
	reported := r.Stderr == r.Stdout || strings.Contains(r.stderr.String(), "interrupted before the end of the log")
	ok := err == nil && !reported
	if fails {
		ok = status.Signal() == sig || status.ExitStatus() == 128+int(sig) && reported
	}
	if !ok {
		t.Errorf("%q after %v: got %v and %q; want a failure: %v", r.Args[1:], sig, r.ProcessState, &r.stderr, fails)
	}
}

var stopSignals = []syscall.Signal{syscall.SIGINT, syscall.SIGTERM}

func TestSignalFailsOnlyAFiniteRead(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	dir := t.TempDir()
	testutil.Must(t, os.Mkdir(filepath.Join(dir, "logs"), 0o700))
	testutil.WriteFile(t, filepath.Join(dir, "logs", "app.jsonl"), manyErrors(true))
	file := testutil.WriteFile(t, filepath.Join(dir, "other.log"), manyErrors(false))
	page := startProgram(t, dir, nil, "serve", "--http", "0")
	harness.Until(t, "the page's address", func() bool { return strings.Contains(page.Stdout(), "/?token=") })

	// No output is read after the signal, so no read can finish first. They all wait for their output at the same time.
	var checks []func()
	for _, sig := range stopSignals {
		interrupt := func(r *pipedRead, fails bool) {
			r.startPrinting(t)
			testutil.Must(t, r.Process.Signal(sig))
			checks = append(checks, func() { r.expectEnd(t, sig, fails) })
		}
		for command, fails := range map[string]bool{
			"logs --json":               true,
			"logs --tail 600":           true,
			"logs --sort n --limit 600": true,
			"errors --json":             true,
			"query --by msg --csv":      true,
			"logs -f --tail 600":        false,
			"errors -f":                 false,
		} {
			for _, source := range []string{"logs", "other.log", page.Stdout()} {
				interrupt(newPipedRead(t, dir, command+" "+source), fails)
			}
		}
		interrupt(newPipedRead(t, dir, "logs -f --until 1h"), false)

		redirected := newPipedRead(t, dir, "logs -")
		stdin := testutil.Value(os.Open(file))
		redirected.Stdin = stdin
		interrupt(redirected, true)
		stdin.Close()

		blockedStderr := newPipedRead(t, dir, "logs")
		blockedStderr.Stderr = blockedStderr.Stdout
		interrupt(blockedStderr, true)
	}
	for _, check := range checks {
		check()
	}

	head := newPipedRead(t, dir, "logs")
	head.startPrinting(t)
	head.stdout.Close()
	head.expectEnd(t, syscall.SIGPIPE, false)
}

func TestSignalWhileReadingAPipe(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	for command, fails := range map[string]bool{
		"logs":             false,
		"logs -f --tail 5": false,
		"errors -f":        false,
		"logs --tail 5":    true,
		"logs --sort n":    true,
		"errors":           true,
		"query":            true,
		"table n":          true,
		"fields":           true,
		"jobs":             true,
	} {
		for _, sig := range stopSignals {
			r := newPipedRead(t, t.TempDir(), command+" --dir -")
			stdin := testutil.Value(r.StdinPipe())
			testutil.Must(t, r.Start())
			go io.Copy(io.Discard, r.stdout)
			watchdog := r.watchdog()
			testutil.Value(io.WriteString(stdin, manyErrors(false))) // returns only when the command is reading
			watchdog.Stop()
			testutil.Must(t, r.Process.Signal(sig))
			r.expectEnd(t, sig, fails)
		}
	}
}

func TestSignalWhileWaitingForRecords(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	master := testutil.Value(embedded.Start(t.Context(), embedded.Config{Dir: filepath.Join(dir, "logs"), App: "etl"}))
	defer master.Close(t.Context())
	server := harness.StartServer(t, harness.ServerSpec{})
	nc := server.Connect()
	for _, sig := range stopSignals {
		untilEnd := newPipedRead(t, dir, "logs -f --job last --until-end")
		untilEnd.startPrinting(t)
		testutil.Must(t, untilEnd.Process.Signal(sig))
		untilEnd.expectEnd(t, sig, true)

		for _, args := range [][]string{{"logs"}, {"logs", "--nats-url", server.URL}} {
			p := startProgram(t, t.TempDir(), []string{"LOGBRAID_NATS_URL=" + server.URL}, args...)
			waitSubscribed(t, nc, "logs.shop.w1", func() bool { return p.Stdout() != "" })
			p.Signal(sig)
			p.WaitOK()
		}
	}
}
