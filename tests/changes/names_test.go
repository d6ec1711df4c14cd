//go:build unix

package changes

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/internal/worker/sender"
	"github.com/logbraid/logbraid/tests/lib/checker"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// leaveBuffer leaves a buffer file with n undelivered records. It runs "collector exec" with an unreachable server, and
// kills it once the records are buffered. The ledger lists them as accepted.
func leaveBuffer(t *testing.T, ledgers, buffers, app, worker string, n int, flags ...string) {
	t.Helper()
	leaveBufferWith(t, harness.Program(t, "collector"), ledgers, buffers, app, worker, n, flags...)
}

// unusable returns the flag for a server's address with TLS, which the server lacks. To a worker that is an outage of its own server.
func unusable(url string) string { return "--nats-url=" + strings.Replace(url, "nats://", "tls://", 1) }

func leaveBufferWith(t *testing.T, program, ledgers, buffers, app, worker string, n int, flags ...string) {
	t.Helper()
	source := wire.NewRunID()
	ledger, err := checker.NewWriter(ledgers, worker, source, false)
	testutil.Must(t, err)
	var lines strings.Builder
	for i := range n {
		e := checker.Entry{Source: source, N: i + 1, Level: "info", Logger: "etl.load"}
		lines.WriteString(`{"level":"info","logger":"etl.load","message":"row","id":"` + e.ID() + "\"}\n")
		testutil.Must(t, ledger.Append(0, e.N, e.Level, e.Logger))
	}
	text := filepath.Join(t.TempDir(), "lines")
	testutil.WriteFile(t, text, lines.String())
	args := []string{program, "exec", "--buffer-dir", buffers, "--app", app, "--worker", worker}
	earlier := ringsIn(buffers)
	p := harness.Start(t, harness.Command{
		Name: worker, Env: []string{"LOGBRAID_NATS_URL=nats://127.0.0.1:1"},
		Args: append(append(args, flags...), "--", "sh", "-c", `cat "$0"; exec cat`, text),
	})
	buffer := awaitBuffer(t, buffers, worker, n, earlier...)
	killWithRelay(t, p, buffer)
	// Remove the crash file, to simulate a worker that publishes directly. A killed relay would make the verdict unknown, as
	// tests/programs shows.
	_ = os.Remove(sender.CrashPath(buffer.Path))
}

// awaitBuffer returns the buffer of a running worker, once it has n records. It ignores the buffers of earlier runs, which
// are in use too while the worker tries to deliver them.
func awaitBuffer(t *testing.T, buffers, worker string, n int, earlier ...string) (found ring.FileStatus) {
	t.Helper()
	harness.Until(t, "the records in the buffer", func() bool {
		for _, found = range ring.ListReadable([]string{buffers}, "") {
			isOwn := found.Info.Identity.Worker == worker && !slices.Contains(earlier, found.Path)
			if isOwn && found.Stats.Pending == uint64(n) && found.InUse() {
				return true
			}
		}
		return false
	})
	return found
}

// killWithRelay kills a wrapper and the owner of its buffer, so that neither sees the other's end.
func killWithRelay(t *testing.T, wrapper *harness.Process, buffer ring.FileStatus) {
	t.Helper()
	wrapper.Pause()
	testutil.Must(t, syscall.Kill(buffer.Info.PID, syscall.SIGKILL))
	wrapper.Kill()
	harness.Until(t, "the buffer's release", func() bool { return !buffer.InUse() })
}

func ringsIn(dir string) []string {
	files, _ := filepath.Glob(filepath.Join(dir, "*.ring"))
	return files
}

// runSuccessor runs another command on the same buffer directory until only left buffers of others remain, and returns its
// stderr.
func runSuccessor(t *testing.T, buffers, app, worker string, left int, env ...string) (stderr string) {
	t.Helper()
	p := harness.Start(t, harness.Command{Name: worker, Env: env, Args: []string{
		harness.Program(t, "collector"), "exec", "--buffer-dir", buffers, "--app", app, "--worker", worker, "--", "cat",
	}})
	harness.Until(t, "the buffers to be delivered", func() bool {
		own, _ := filepath.Glob(filepath.Join(buffers, worker+"-*.ring"))
		return len(own) == 1 && len(ringsIn(buffers)) == left+1
	})
	p.CloseInput()
	p.WaitOK()
	if files := ringsIn(buffers); len(files) != left {
		t.Errorf("left in the buffer directory: %v", files)
	}
	return p.Stderr()
}

// A replica is killed while NATS is down. Its successor has a different host name, and delivers its buffer. Neither a
// damaged buffer nor one with a different prefix blocks that.
func TestRenamedSuccessorDrainsBuffer(t *testing.T) {
	long.Costly(t)
	harness.EachDelivery(t, func(t *testing.T, delivery string) {
		r := newRig(t, delivery, "app", "")
		buffers := t.TempDir()
		leaveBuffer(t, r.ledgers, buffers, "trials", "5ad1c03b7f21", 67, unusable(r.server.URL))
		apart := t.TempDir() // or this worker would log a record about the first buffer
		leaveBuffer(t, r.ledgers, apart, "other", "w1", 5, unusable(r.server.URL), "--prefix", "yesterday")
		for _, file := range ringsIn(apart) {
			testutil.Must(t, os.Rename(file, filepath.Join(buffers, filepath.Base(file))))
		}
		testutil.WriteFile(t, filepath.Join(buffers, "damaged-1.ring"), "no buffer")
		said := runSuccessor(t, buffers, "trials", "9be4c27a0d55", 1, "LOGBRAID_NATS_URL="+r.server.URL)
		aside, _ := filepath.Glob(filepath.Join(buffers, "*.damaged"))
		if len(aside) != 1 || !strings.Contains(said, "damaged") {
			t.Fatalf("the damaged one: %v\n%s", aside, said)
		}
		testutil.Must(t, os.Remove(aside[0]))
		if strings.Count(said, "may be for another log") != 1 || !strings.Contains(said, "collector drain") {
			t.Errorf("got %s, want one warning of the buffer with another prefix, and the command that sends it", said)
		}
		drain := []string{harness.Program(t, "collector"), "drain", "--nats-url", r.server.URL, "--prefix", "logs", buffers}
		harness.Start(t, harness.Command{Name: "drain", Args: drain}).WaitOK()
		w := r.worker("w1")
		r.finish(w)
	})
}

// A worker's NATS user may publish only for the app "trials". Another app's buffer is kept, and the warning explains how to
// deliver it.
func TestUnauthorizedBufferIsKept(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	server := harness.StartServer(t, harness.ServerSpec{Config: `accounts { A { users: [
		{user: collector, password: c},
		{user: worker, password: w, permissions: {publish: "logs.trials.*", subscribe: "_INBOX.>"}}] } }`})
	dir, buffers, ledgers := t.TempDir(), t.TempDir(), t.TempDir()
	as := func(user, password string) []string {
		return []string{"LOGBRAID_NATS_URL=" + server.URL, "LOGBRAID_NATS_USER=" + user, "LOGBRAID_NATS_PASSWORD=" + password}
	}
	leaveBuffer(t, ledgers, buffers, "secret", "w1", 3, unusable(server.URL))
	leaveBuffer(t, ledgers, buffers, "trials", "w2", 3, unusable(server.URL))
	program := harness.Program(t, "collector")
	collector := harness.Start(t, harness.Command{Name: "collector", Args: []string{program, "run", "--dir", dir}, Env: as("collector", "c")})
	said := runSuccessor(t, buffers, "trials", "w3", 1, as("worker", "w")...)
	for _, part := range []string{"logs.secret.w1", "collector drain"} {
		if !strings.Contains(said, part) {
			t.Errorf("nothing about %q:\n%s", part, said)
		}
	}
	harness.Start(t, harness.Command{Name: "drain", Args: []string{program, "drain", buffers}, Env: as("collector", "c")}).WaitOK()
	collector.Signal(syscall.SIGTERM)
	collector.WaitOK()
	harness.Check(t, ledgers, checker.Destination{Path: filepath.Join(dir, "app.jsonl")})
}

// jobMaster starts the embedded command with a job that runs until the command ends. It also returns the workers'
// environment.
func jobMaster(t *testing.T, dir string, flags ...string) (p *harness.Process, env []string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "env")
	job := `env >"$0.new"; mv "$0.new" "$0"; trap 'exit 0' TERM; while kill -0 $PPID; do sleep 0.1; done`
	args := append([]string{harness.Program(t, "embedded"), "--dir", dir}, flags...)
	p = harness.Start(t, harness.Command{Name: "master", Args: append(args, "--", "sh", "-c", job, file)})
	harness.Until(t, "the worker's environment", func() bool { _, err := os.Stat(file); return err == nil })
	text := testutil.ReadFile(t, file)
	for line := range strings.Lines(text) {
		if strings.HasPrefix(line, "LOGBRAID_") {
			env = append(env, strings.TrimSpace(line))
		}
	}
	return p, env
}

// An embedded master's prefix and app change, while one of its workers is dead with buffered records and another is running.
func TestMasterChangesPrefixAndApp(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	dir, ledgers := t.TempDir(), t.TempDir()
	first, env := jobMaster(t, dir, "--prefix", "first", "--app", "first")
	alive := harness.StartWorker(t, "alive", harness.WorkerSpec{Ledger: ledgers, Serve: true}, harness.Env(env...))
	alive.Log(100)
	first.Kill()
	alive.Log(100)
	leaveBuffer(t, ledgers, filepath.Join(dir, ".logbraid", "buffer"), "first", "w9", 100, "--prefix", "first")
	second, _ := jobMaster(t, dir, "--prefix", "second", "--app", "second")
	alive.Log(100)
	alive.Flush()
	alive.Finish()
	second.Signal(syscall.SIGTERM)
	second.Wait()
	harness.Check(t, ledgers, checker.Destination{Path: filepath.Join(dir, "app.jsonl")})
}

// The prefix changes from "logs.first" to "logs" while the stream holds records, and in one case the delivery mode changes
// too. A worker that still uses the old prefix is collected. A collector for another log cannot take over this stream.
func TestSubjectPrefixChangesWithBacklog(t *testing.T) {
	long.Costly(t)
	harness.EachDelivery(t, func(t *testing.T, delivery string) {
		r := newRig(t, "stream", "app", "", "--prefix", "logs.first")
		w1, w2 := r.worker("w1", "LOGBRAID_PREFIX=logs.first"), r.worker("w2", "LOGBRAID_PREFIX=logs.first")
		r.log(w1, 100)
		r.restart(func() {
			w1.Log(1000)
			w1.Finish()
			r.args = append(r.args, "--prefix", "logs", "--delivery", delivery)
		})
		harness.Until(t, "the collector to have read the stream", func() bool { return strings.Contains(r.collector.Stderr(), "collecting") })
		r.delivery = delivery
		r.log(w2, 100)
		w3 := r.worker("w3")
		r.log(w3, 100)
		if delivery == "stream" {
			p := harness.Start(t, harness.Command{Args: []string{r.program, "run", "--dir", t.TempDir(), "--prefix", "third", "--delivery", "stream"}, Env: []string{"LOGBRAID_NATS_URL=" + r.server.URL}})
			if code := p.Wait(); code == 0 || !strings.Contains(p.Stderr(), "LOGBRAID_PREFIX") || !strings.Contains(p.Stderr(), "another LOGBRAID_STREAM") {
				t.Errorf("exit code %d:\n%s", code, p.Stderr())
			}
		}
		r.finish(w2, w3)
	})
}
