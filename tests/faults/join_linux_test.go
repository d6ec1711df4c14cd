package faults

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/broker/join"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// start runs a program on the host.
func (h *host) start(env []string, args ...string) *harness.Process {
	return harness.Start(h.t, harness.Command{Args: append([]string{"ip", "netns", "exec", h.name}, args...), Env: env})
}

// joinToken waits until a master has listened on dir, and returns its join token.
func joinToken(t *testing.T, dir string, flags ...string) (token string) {
	t.Helper()
	harness.Until(t, "a join token", func() bool {
		p := harness.Start(t, harness.Command{Args: append([]string{harness.Program(t, "collector"), "join-token", "--dir", dir}, flags...)})
		ok := p.Wait() == 0
		token = strings.TrimSpace(p.Stdout())
		return ok
	})
	return token
}

func timesLogged(t *testing.T, dir, msg string) int {
	t.Helper()
	text := testutil.ReadFile(t, filepath.Join(dir, "app.jsonl"))
	return strings.Count(text, `"msg":"`+msg+`"`)
}

// Two machines join a third by the token alone. Cables are pulled, and the master and a worker are killed.
func TestJoinThreeHosts(t *testing.T) {
	long.Costly(t)
	harness.EachDelivery(t, func(t *testing.T, delivery string) {
		h := newHosts(t, "m", "a", "b")
		cables := []*cable{plug(h[1], h[0], 1), plug(h[2], h[0], 2)}
		dir := t.TempDir()
		ledgers := t.TempDir()
		disks := t.TempDir()
		startMaster := func() *harness.Process { // its command exits when stdin closes
			return h[0].start(nil, harness.Program(t, "embedded"), "--dir", dir, "--app", "etl", "--delivery", delivery, "--listen", "0.0.0.0:4222", "--", "cat")
		}
		master := startMaster()
		token := joinToken(t, dir)
		var workers []*harness.Worker
		for _, at := range h[1:] {
			spec := harness.WorkerSpec{Ledger: ledgers, Serve: true, Payload: 60, Burst: 5, Every: time.Millisecond}
			workers = append(workers, harness.StartWorker(t, at.name, spec, harness.Env("LOGBRAID_JOIN="+token, "XDG_STATE_HOME="+filepath.Join(disks, at.name)), at.in()))
		}
		during := func(fault, mend func()) {
			for _, w := range workers {
				w.BeginLog(2000)
			}
			fault()
			for _, w := range workers {
				w.WaitLogged()
			}
			mend()
			for _, w := range workers {
				w.Flush()
			}
		}
		during(cables[0].cut, cables[0].heal)
		during(master.Kill, func() { master = startMaster() })
		during(func() { cables[1].cut(); master.Kill() }, func() {
			workers[1].Kill()
			master = startMaster()
			cables[1].heal()
			workers[1].Restart()
			workers[1].Log(1)
		})
		harness.Until(t, "the killed worker's buffer to be delivered", func() bool {
			buffers, _ := filepath.Glob(filepath.Join(disks, "*", "logbraid", "*", "*.ring"))
			return len(buffers) == len(workers)
		})
		for _, w := range workers {
			w.Finish()
		}
		master.CloseInput()
		master.WaitOK()
		_, logs := harness.Logs(dir)
		harness.Check(t, ledgers, logs...)
	})
}

// The records that a refused worker has buffered are delivered by the next worker that has a valid token of the same log.
func TestRecordsOfRefusedJoinAreDeliveredLater(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	h := newHosts(t, "m", "a")
	plug(h[1], h[0], 1)
	dir := t.TempDir()
	state := "XDG_STATE_HOME=" + t.TempDir()
	master := h[0].start(nil, harness.Program(t, "embedded"), "--dir", dir, "--listen", "10.0.1.2:4222", "--", "cat")
	revoked := joinToken(t, dir)
	token := joinToken(t, dir, "--revoke")
	parts := strings.Split(token, "/")
	parts[5] = strings.Repeat("0", 64)
	refused := map[string]string{"revoked": revoked, "fingerprint": strings.Join(parts, "/")}
	for _, reason := range []string{"revoked", "fingerprint"} { // in this order: only the next worker warns of a kept buffer
		token := refused[reason]
		p := h[1].start([]string{"LOGBRAID_JOIN=" + token, state}, harness.Program(t, "collector"), "exec", "--close-timeout", "100ms", "--", "sh", "-c", "echo kept; cat")
		harness.Until(t, "the refusal", func() bool { return strings.Contains(p.Stderr(), reason) })
		p.CloseInput()
		p.Wait()
		if n := timesLogged(t, dir, "kept"); n != 0 || strings.Contains(p.Stderr(), token[len(token)-16:]) {
			t.Errorf("%s: %d records\n%s", reason, n, p.Stderr())
		}
	}
	p := h[1].start([]string{"LOGBRAID_JOIN=" + token, state}, harness.Program(t, "collector"), "exec", "--", "cat")
	harness.Until(t, "the revoked token's record, and a warning of the other", func() bool {
		return timesLogged(t, dir, "kept") == 1 && strings.Contains(p.Stderr(), "another log")
	})
	for _, p := range []*harness.Process{p, master} {
		p.CloseInput()
		p.WaitOK()
	}
}

// A launcher passes the master's environment to another machine, as srun does. In one case both machines see the log
// directory. In the other the remote machine lacks it and has an exported token.
func TestJoinWithInheritedEnvironment(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	h := newHosts(t, "m", "a")
	plug(h[1], h[0], 1)
	dir := t.TempDir()
	job := func(msg, prepare string, env ...string) {
		state := t.TempDir()
		// "ip netns exec" gives the command a private mount namespace.
		h[0].start(append(env, "XDG_STATE_HOME="+state), harness.Program(t, "embedded"), "--dir", dir, "--app", msg, "--listen", "10.0.1.2:4222", "--",
			"ip", "netns", "exec", h[1].name, "sh", "-ec", prepare+`exec "$0" exec -- echo `+msg, harness.Program(t, "collector")).WaitOK()
		if buffers, _ := filepath.Glob(filepath.Join(state, "logbraid", "join-*")); timesLogged(t, dir, msg) != 1 || len(buffers) != 1 {
			t.Errorf("%s: %d records, buffer directories %v", msg, timesLogged(t, dir, msg), buffers)
		}
	}
	job("shared", "")
	job("exported", "mount -t tmpfs -o ro none '"+dir+"'; ", "LOGBRAID_JOIN="+joinToken(t, dir))
}

// The listings of docs/guides/several-machines.md. ssh and srun are scripts that enter the other namespace, the first with an
// empty environment and the second with the caller's. tests/launchers has the real ones.
func TestJoinAsDocumented(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	h := newHosts(t, "m", "a")
	plug(h[1], h[0], 0)
	h[0].ip("address", "add", "10.0.0.5/24", "dev", "from0")
	dir := t.TempDir()
	home := t.TempDir()
	for name, script := range map[string]string{
		"ssh":      `cd; exec ip netns exec ` + h[1].name + ` env -i HOME="$HOME" PATH="$PATH" PYTHONPATH="$PYTHONPATH" sh -c "$2"`,
		"srun":     `shift 2; LOGBRAID_WORKER=task0 "$@" && LOGBRAID_WORKER=task1 ip netns exec ` + h[1].name + ` "$@"`,
		"pipeline": "cat",
		"task":     "echo done",
	} {
		testutil.WriteExecutable(t, filepath.Join(dir, name), "#!/bin/sh\n"+script+"\n")
	}
	page := listing.Read(t, "../../docs/guides/several-machines.md")
	testutil.WriteFile(t, filepath.Join(home, "load.py"), page.With("setup_logging()").Text)
	env := append(pythonEnv(t), "HOME="+home, "XDG_STATE_HOME=", "PATH="+dir+":"+filepath.Dir(harness.Program(t, "collector"))+":"+os.Getenv("PATH"))
	run := func(with string) *harness.Process {
		return h[0].start(env, "sh", "-ec", "exec 2>&1; cd \"$0\"\n"+page.With(with).Script(), dir)
	}
	master := run("./pipeline")
	logs := filepath.Join(dir, "logs")
	joinToken(t, logs)
	hostname, _ := os.Hostname() // both namespaces have this one
	for _, with := range []string{"python3 load.py", "--revoke"} {
		p := run(with)
		if p.WaitOK(); !listing.Matches(strings.ReplaceAll(page.With(with).Output(), "[node2]", "["+hostname+"]"), p.Stdout()) {
			t.Errorf("the page shows\n%sbut the output is\n%s", page.With(with).Text, p.Stdout())
		}
	}
	master.CloseInput()
	master.WaitOK()
	run("-- srun").WaitOK()
	testutil.WriteFile(t, filepath.Join(dir, "job.sh"), page.With("# job.sh").Text)
	run("-- bash job.sh").WaitOK()
	if n := timesLogged(t, logs, "done"); n != 4 {
		t.Errorf("%d of 4 tasks have logged", n)
	}
}

func TestJoinTokenUpdatesWhenHostIPChanges(t *testing.T) {
	long.Costly(t)
	h := newHosts(t, "m", "a")
	c := plug(h[0], h[1], 1)
	dir := t.TempDir()
	h[0].start(nil, harness.Program(t, "embedded"), "--dir", dir, "--listen", "0.0.0.0:4222", "--", "cat")
	names := func(address string) func() bool {
		return func() bool {
			token, err := join.ReadToken(joinToken(t, dir), "")
			return err == nil && slices.Equal(token.Addresses, []string{address})
		}
	}
	harness.Until(t, "the first address", names("10.0.1.1:4222"))
	h[0].ip("address", "delete", "10.0.1.1/24", "dev", c.inner)
	h[0].ip("address", "add", "10.0.1.9/24", "dev", c.inner)
	harness.Until(t, "the new address", names("10.0.1.9:4222"))
}
