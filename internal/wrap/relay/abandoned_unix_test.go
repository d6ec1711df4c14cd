//go:build unix

package relay

import (
	"bufio"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const ownerVariable = "TEST_SCRATCH_OWNER"

// ownDirectory is the child process: it prints the path of a new directory, and keeps it until its input ends.
func ownDirectory(t *testing.T, role, base string) {
	t.Setenv("TMPDIR", base)
	if role != "master" {
		server := testutil.Value(net.Listen("tcp", "127.0.0.1:0")) // never answers
		defer server.Close()
		env := []string{"LOGBRAID_NATS_URL=nats://" + server.Addr().String()}
		r := testutil.Value(StartPythonRelay(env, false, slog.New(slog.DiscardHandler)))
		defer r.Close(t.Context())
		if role == "relay-with-token" {
			testutil.Value(environment{"LOGBRAID_NATS_TOKEN=secret"}.withoutSecrets(r.backend.dir.writeSecret))
		}
		fmt.Println(r.Dir())
	} else {
		var secrets SecretFiles
		defer secrets.Remove()
		fmt.Println(filepath.Dir(testutil.Value(secrets.write("", "password", "secret"))))
	}
	_, _ = io.Copy(io.Discard, os.Stdin)
}

func TestRelayRemovesOnlyDirectoriesOfDeadRelays(t *testing.T) {
	if role, base, isChild := strings.Cut(os.Getenv(ownerVariable), " "); isChild {
		ownDirectory(t, role, base)
		return
	}
	base := testutil.Value(os.MkdirTemp("/tmp", "lb")) // short enough for a socket
	t.Cleanup(func() { _ = os.RemoveAll(base) })
	type owner struct {
		*exec.Cmd
		dir string
	}
	kill := func(o owner) {
		_ = o.Process.Kill()
		_ = o.Wait()
	}
	start := func(role string) owner {
		o := owner{Cmd: exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")}
		o.Env = append(os.Environ(), ownerVariable+"="+role+" "+base)
		o.Stderr = os.Stderr
		testutil.Value(o.StdinPipe())
		out := bufio.NewReader(testutil.Value(o.StdoutPipe()))
		testutil.Must(t, o.Start())
		t.Cleanup(func() { kill(o) })
		o.dir = strings.TrimSpace(testutil.Value(out.ReadString('\n')))
		return o
	}
	killed := start("relay")
	kept := map[string]owner{
		"running": start("relay"), "frozen": start("relay"), "unstamped": start("relay"), "remote": start("relay"),
		// Their workers outlive them, and may read their credentials again.
		"master": start("master"), "token": start("relay-with-token"),
	}
	for _, o := range []owner{killed, kept["unstamped"], kept["remote"], kept["master"], kept["token"]} {
		kill(o)
	}
	testutil.Must(t, kept["frozen"].Process.Signal(syscall.SIGSTOP))
	testutil.Must(t, os.Remove(filepath.Join(kept["unstamped"].dir, stampFile)))
	stamp := string(testutil.Value(os.ReadFile(filepath.Join(killed.dir, stampFile))))
	testutil.WriteFile(t, filepath.Join(kept["remote"].dir, stampFile), strings.Replace(stamp, "machine=", "machine=other", 1))

	kept["new"] = start("relay")
	if _, err := os.Stat(killed.dir); !os.IsNotExist(err) {
		t.Errorf("the killed relay's directory: got %v, want it removed", err)
	}
	for name, o := range kept {
		if _, err := os.Stat(o.dir); err != nil {
			t.Errorf("the directory of the %s owner: %v", name, err)
		}
	}
}
