package faults

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// With a few blocks free, the collector starts, but cannot write its start record. If a later step of the start fails, the
// clean-up must not wait for that record. Nor may a master wait for a stream that its own server has no room for.
func TestStartOnNearlyFullDiskEnds(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	taken := testutil.Value(net.Listen("tcp", "127.0.0.1:0"))
	t.Cleanup(func() { taken.Close() })
	otlp := "--otlp-listen=" + taken.Addr().String()
	for name, args := range map[string][]string{
		"run":                         {"run", "--", "true"},
		"run, stream":                 {"run", "--delivery=stream", "--", "true"},
		"run, OTLP port is taken":     {"run", otlp, "--", "true"},
		"collect, OTLP port is taken": {"collect", otlp},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			env := []string{"LOGBRAID_CLOSE_TIMEOUT=1s"}
			if args[0] == "collect" {
				env = append(env, "LOGBRAID_NATS_URL="+harness.StartServer(t, harness.ServerSpec{}).URL)
			}
			start := func(dir string) *harness.Process {
				return harness.Start(t, harness.Command{
					Name: fmt.Sprint(name, " in ", dir),
					Args: append([]string{harness.Program(t, "logbraid"), args[0], "--dir", dir}, args[1:]...),
					Env:  append([]string{"LOGBRAID_PREFIX=" + filepath.Base(filepath.Dir(dir))}, env...),
				})
			}
			var starts []*harness.Process
			for blocks := 2; blocks <= 7; blocks++ {
				starts = append(starts, start(filepath.Join(tmpfs(t, blocks*os.Getpagesize()).Dir, "logs")))
			}
			for _, p := range starts {
				code := p.Wait()
				namesCause := strings.Contains(p.Stderr(), "no space left") || strings.Contains(p.Stderr(), "address already in use")
				if code == 0 || !namesCause {
					t.Errorf("got exit code %d and %q, want a refusal that names the cause", code, p.Stderr())
				}
			}
		})
	}
}

// With room, the clean-up still writes the collector's last record.
func TestFailedStartClosesTheLog(t *testing.T) {
	t.Parallel()
	taken := testutil.Value(net.Listen("tcp", "127.0.0.1:0"))
	defer taken.Close()
	dir, logbraid := t.TempDir(), harness.Program(t, "logbraid")
	run := harness.Start(t, harness.Command{
		Args: []string{logbraid, "run", "--dir", dir, "--fsync=never", "--otlp-listen", taken.Addr().String(), "--", "true"},
	})
	if code := run.Wait(); code == 0 || !strings.Contains(run.Stderr(), "address already in use") {
		t.Fatalf("got exit code %d and %q, want a refusal that names the cause", code, run.Stderr())
	}
	harness.Start(t, harness.Command{Args: []string{logbraid, "verify", dir}}).WaitOK()
}
