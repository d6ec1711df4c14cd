//go:build unix && !logbraid_norelay

package process

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	natsd "github.com/nats-io/nats-server/v2/server"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/internal/worker/sender"
	"github.com/logbraid/logbraid/internal/wrap/relay"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/authority"
	"github.com/logbraid/logbraid/tests/lib/delay"
	"github.com/logbraid/logbraid/tests/lib/natsserver"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// leaveGrandchild runs a command that prints one line, with a server that never answers, unless env says otherwise. The
// command's child stays silent until release is called, and then runs script.
func leaveGrandchild(t *testing.T, bufferDir, script string, env ...string) (end ChildEnd, release func()) {
	t.Helper()
	return runLeaving(t, bufferDir, "echo early; "+grandchild(script), env...)
}

// grandchild returns a command that runs script in the background, once its standard input has ended.
func grandchild(script string) string { return "exec 3<&0; (cat <&3; " + script + ") &" }

func runLeaving(t *testing.T, bufferDir, command string, env ...string) (end ChildEnd, release func()) {
	t.Helper()
	server := testutil.Value(net.Listen("tcp", "127.0.0.1:0"))
	stdin, hold, err := os.Pipe()
	testutil.Must(t, err)
	t.Cleanup(func() {
		filesystem.CloseAll(stdin, hold)
		server.Close()
	})
	cmd := exec.Command("sh", "-c", command)
	cmd.Stdin = stdin
	cmd.Env = append(os.Environ(), "LOGBRAID_APP=test", "LOGBRAID_NATS_URL=nats://"+server.Addr().String(),
		"LOGBRAID_BUFFER_DIR="+bufferDir, "LOGBRAID_CLOSE_TIMEOUT=50ms")
	cmd.Env = append(cmd.Env, env...)
	cmd.Env = cmd.Environ() // without duplicates
	setNewGroup(cmd)
	c := testutil.Value(start(cmd, relay.Options{}, startGroup, func(string) {}))
	c.linger = 20 * time.Millisecond
	c.keepsOrphans = true
	c.trackStopSignal(syscall.SIGHUP) // a reload, which must not end the grandchild
	end = c.wait(t.Context())
	if end.HadOrphans || !end.Output.Left {
		t.Fatalf("got %+v, want the grandchild to be left running", end)
	}
	return end, func() { hold.Close() }
}

func TestRunEndsBeforeSilentGrandchild(t *testing.T) {
	dir := t.TempDir()
	buffers := func() []ring.FileStatus { return ring.ListReadable([]string{dir}, "") }
	token := filepath.Join(t.TempDir(), "token")
	testutil.Must(t, os.WriteFile(token, []byte("secret"), 0o600))
	t.Setenv("LOGBRAID_NATS_TOKEN_FILE", token)
	ca := filepath.Join(t.TempDir(), "ca.pem")
	testutil.WriteFile(t, ca, authority.New(t, "test").PEM)
	end, release := leaveGrandchild(t, dir, "echo late", "LOGBRAID_NATS_CA="+ca)
	testutil.Must(t, os.Remove(token)) // as a job does that has ended
	testutil.Must(t, os.Remove(ca))
	testutil.Must(t, end.Err)
	first := buffers()[0]
	if _, err := os.Stat(sender.CrashPath(first.Path)); err == nil {
		t.Fatal("the run still has its death message, so a kill of the relay would be logged as a loss")
	}
	testutil.Until(t, "the release of the run's buffer", func() bool { return !first.InUse() })

	release()
	awaitLateBuffer(t, dir, end)
}

func awaitLateBuffer(t *testing.T, dir string, end ChildEnd) {
	t.Helper()
	testutil.Until(t, "a closed run with the grandchild's line", func() bool {
		all := ring.ListReadable([]string{dir}, "")
		isLate := func(b ring.FileStatus) bool { return b.Info.Identity.Run != end.Output.Run && b.Stats.Pending == 1 }
		return slices.ContainsFunc(all, isLate) && !slices.ContainsFunc(all, ring.FileStatus.InUse)
	})
}

func TestLateOutputSurvivesTheCommandsCleanUp(t *testing.T) {
	for name, cleanUp := range map[string]string{
		"deleted":     `rm "$TOKEN" "$CA"`,
		"emptied":     `: >"$TOKEN"; : >"$CA"`,
		"overwritten": `echo 0 >"$CA"`,
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			token := testutil.WriteFile(t, filepath.Join(t.TempDir(), "token"), "secret")
			ca := testutil.WriteFile(t, filepath.Join(t.TempDir(), "ca.pem"), authority.New(t, "test").PEM)
			end, release := runLeaving(t, dir, "echo early; "+cleanUp+"; "+grandchild("echo late"),
				"TOKEN="+token, "LOGBRAID_NATS_TOKEN_FILE="+token, "CA="+ca, "LOGBRAID_NATS_CA="+ca)
			release()
			awaitLateBuffer(t, dir, end)
		})
	}
}

// startCollector returns a server's URL, and a function that reports whether its log has the grandchild's line.
func startCollector(t *testing.T) (url string, hasLateLine func() bool) {
	url = natsserver.Start(t, func(*natsd.Options) {}).ClientURL()
	logs := t.TempDir()
	cfg := collector.Config{Dir: logs, NATS: natsconn.Config{URL: url}, ConsoleOut: io.Discard, ConsoleErr: io.Discard}
	c := testutil.Value(collector.Start(t.Context(), cfg))
	t.Cleanup(func() { c.Close(context.Background()) })
	return url, func() bool {
		text, _ := os.ReadFile(filepath.Join(logs, "app.jsonl"))
		return strings.Contains(string(text), `"msg":"late"`)
	}
}

func TestLateOutputNeedsNoFile(t *testing.T) {
	for name, damage := range map[string]string{
		"empty URL file":      `: >"$LOGBRAID_NATS_URL_FILE"`,
		"no buffer directory": `rm -r "$LOGBRAID_BUFFER_DIR"; : >"$LOGBRAID_BUFFER_DIR"`,
	} {
		t.Run(name, func(t *testing.T) {
			url, hasLateLine := startCollector(t)
			urlFile := testutil.WriteFile(t, filepath.Join(t.TempDir(), "url"), url)
			buffers := filepath.Join(t.TempDir(), "buffers")
			_, release := leaveGrandchild(t, buffers, damage+"; echo late",
				"LOGBRAID_NATS_URL=", "LOGBRAID_NATS_URL_FILE="+urlFile, "LOGBRAID_CLOSE_TIMEOUT=1m")
			release()
			testutil.Until(t, "the late line in the log, and the end of its run", func() bool {
				return hasLateLine() && len(ring.ListReadable([]string{buffers}, "")) == 0
			})
		})
	}
}

// The grandchild prints and exits long before its relay has connected again, and after the job has deleted one file, and reused another.
func TestLateOutputReachesDistantServer(t *testing.T) {
	server := natsserver.Start(t, func(o *natsd.Options) { o.Authorization = "secret" })
	logs := t.TempDir()
	cfg := collector.Config{Dir: logs, ConsoleOut: io.Discard, ConsoleErr: io.Discard}
	cfg.NATS = natsconn.Config{URL: server.ClientURL(), Token: "secret"}
	c := testutil.Value(collector.Start(t.Context(), cfg))
	defer c.Close(context.Background())
	proxy := testutil.Value(delay.Listen(server.Addr().String(), 300*time.Millisecond))
	defer proxy.Close()
	urlFile := filepath.Join(t.TempDir(), "url")
	testutil.WriteFile(t, urlFile, "nats://"+proxy.Addr().String()+"\nfurther lines may hold a certificate\n")
	tokenFile := filepath.Join(t.TempDir(), "token")
	testutil.WriteFile(t, tokenFile, "secret")

	buffers := t.TempDir()
	_, release := leaveGrandchild(t, buffers, "echo late", "LOGBRAID_NATS_URL=", "LOGBRAID_NATS_URL_FILE="+urlFile,
		"LOGBRAID_NATS_TOKEN_FILE="+tokenFile, "LOGBRAID_CLOSE_TIMEOUT=1m")
	testutil.Must(t, os.Remove(urlFile))
	testutil.WriteFile(t, tokenFile, "of another log")
	release()
	testutil.Until(t, "the late line in the log, and the end of its run", func() bool {
		text, _ := os.ReadFile(filepath.Join(logs, "app.jsonl"))
		return strings.Contains(string(text), `"msg":"late"`) && len(ring.ListReadable([]string{buffers}, "")) == 0
	})
}

func TestSilentGrandchildHidesNoLoss(t *testing.T) {
	end, _ := leaveGrandchild(t, publisher.NoBufferDir, "true")
	if end.Output.Lost != 1 {
		t.Errorf("got %d lost records, want 1: %+v", end.Output.Lost, end)
	}
}

// A script under flock(1) closes the lock's descriptor for its daemon, and cannot close the relay's.
func TestRelayOfGrandchildHoldsNoInheritedDescriptor(t *testing.T) {
	needs.Linux(t, "/proc")
	dir := t.TempDir()
	lock := testutil.Value(os.Create(filepath.Join(t.TempDir(), "lock")))
	defer lock.Close()
	inherited := testutil.Value(syscall.Dup(int(lock.Fd()))) // without close-on-exec
	defer syscall.Close(inherited)
	leaveGrandchild(t, dir, "true")

	relayPID := ring.ListReadable([]string{dir}, "")[0].Info.PID
	links := testutil.Value(filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", relayPID)))
	if len(links) == 0 {
		t.Fatal("the relay has exited before the grandchild")
	}
	for _, link := range links {
		if info, err := os.Stat(link); err == nil && os.SameFile(info, testutil.Value(lock.Stat())) {
			t.Errorf("the relay holds the lock as %s", link)
		}
	}
}
