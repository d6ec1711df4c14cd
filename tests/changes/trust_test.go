//go:build unix

package changes

import (
	"bytes"
	"fmt"
	"net"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/checker"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// An impostor greets clients like a NATS server, and stores what they send.
type impostor struct {
	mu       sync.Mutex
	calls    int
	received []byte
}

func (i *impostor) serve(l net.Listener) {
	for {
		c, err := l.Accept()
		if err != nil {
			return
		}
		go func() {
			defer c.Close()
			fmt.Fprintf(c, "INFO {\"server_id\":\"N\",\"version\":\"2.12.0\",\"proto\":1,\"headers\":true,\"max_payload\":8388608,\"auth_required\":true}\r\n")
			_ = c.SetReadDeadline(time.Now().Add(harness.HangTimeout))
			b := make([]byte, 4096)
			n, _ := c.Read(b)
			i.mu.Lock()
			defer i.mu.Unlock()
			i.calls++
			i.received = append(i.received, b[:n]...)
		}()
	}
}

// The master is killed while its worker keeps running, and another user's program takes the port. The worker sends it
// nothing, neither its token nor its records. They go to the next master, which listens elsewhere.
func TestAnotherProgramTakesTheMastersPort(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	dir, ledgers := t.TempDir(), t.TempDir()
	master, env := jobMaster(t, dir)
	url := harness.Env(env...).Value("LOGBRAID_NATS_URL")
	// The built command is the worker: it logs what it reads.
	worker := harness.Start(t, harness.Command{Name: "worker", Env: env, Args: []string{harness.Program(t, "collector"), "exec", "--", "cat"}})
	ledger, err := checker.NewWriter(ledgers, "worker", "cat", false)
	testutil.Must(t, err)
	n := 0
	log := func() {
		n++
		e := checker.Entry{Source: "cat", N: n, Level: "info", Logger: "etl"}
		worker.Send(`{"level":"info","logger":"etl","message":"row","id":"` + e.ID() + `"}`)
		testutil.Must(t, ledger.Append(0, n, e.Level, e.Logger))
	}
	log()
	logged := func() bool { return contains(filepath.Join(dir, "app.jsonl"), fmt.Sprintf(`"cat.0.%d"`, n)) }
	harness.Until(t, "the first record", logged)

	master.Kill()
	l, err := net.Listen("tcp", strings.TrimPrefix(url, "nats://"))
	testutil.Must(t, err)
	defer l.Close()
	var i impostor
	go i.serve(l)
	log()
	harness.Until(t, "three attempts of the worker", func() bool { i.mu.Lock(); defer i.mu.Unlock(); return i.calls >= 3 || len(i.received) > 0 })
	successor, _ := jobMaster(t, dir)
	harness.Until(t, "the second record", logged)
	worker.CloseInput()
	worker.WaitOK()
	successor.Signal(syscall.SIGTERM)
	successor.Wait()
	harness.Check(t, ledgers, checker.Destination{Path: filepath.Join(dir, "app.jsonl")})
	i.mu.Lock()
	defer i.mu.Unlock()
	if bytes.Contains(i.received, []byte("CONNECT")) || len(i.received) > 0 {
		t.Errorf("the worker told the impostor: %.300s", i.received)
	}
}

// A password on the command line is refused, because ps shows it to every user. The error names the alternative.
func TestPasswordOnCommandLineIsRefused(t *testing.T) {
	t.Parallel()
	for _, args := range [][]string{{"exec", "--buffer-dir", t.TempDir()}, {"run", "--dir", t.TempDir()}, {"drain", t.TempDir()}} {
		args = append([]string{harness.Program(t, "collector"), args[0], "--nats-url", "nats://u:s3cr3t@127.0.0.1:1"}, args[1:]...)
		if args[1] == "exec" {
			args = append(args, "--close-timeout", "10ms", "--", "true")
		}
		p := harness.Start(t, harness.Command{Args: args})
		if code := p.Wait(); code != 2 || !strings.Contains(p.Stderr(), "LOGBRAID_NATS_URL") || strings.Contains(p.Stderr(), "s3cr3t") {
			t.Errorf("%s: exit code %d\n%s", args[1], code, p.Stderr())
			return // an older version waits for the server
		}
	}
}
