//go:build integration

package programs

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// An outageJob is "logbraid run --strict" around a silent script, which starts a Go worker while the server is down.
type outageJob struct {
	*cell
	server *harness.Server
	run    *harness.Process
	orders *os.File // the worker ends when this is closed
}

// startOutageJob returns once the worker has logged its rows. workerEnv applies to the worker alone.
func startOutageJob(t *testing.T, rows int, workerEnv string) *outageJob {
	j := &outageJob{cell: newCell(t, entry{launcher: "run", location: remoteLog})}
	j.server = harness.StartServer(t, harness.ServerSpec{})
	j.server.Kill()
	j.env = append(j.env, "LOGBRAID_NATS_URL="+j.server.URL, "LOGBRAID_BUFFER_DIR="+j.path("state"))
	testutil.Must(t, syscall.Mkfifo(j.path("orders"), 0o600))
	j.orders = testutil.Value(os.OpenFile(j.path("orders"), os.O_RDWR, 0))
	t.Cleanup(func() { j.orders.Close() })

	script := `exec >/dev/null 2>&1 4<&0
		(ORDERS=orders LOGBRAID_WORKER=loader ` + workerEnv + ` "$@" <&4; : >ended) &
		` + awaitGoFile + `exit 0`
	args := j.logbraid("run", "--strict", "--close-timeout", "100ms", "--", "sh", "-c", script, "sh")
	j.run = harness.Start(t, harness.Command{Dir: j.dir, Env: j.env, Role: "go worker", Args: args})
	testutil.Value(fmt.Fprintln(j.orders, "rows 1", rows))
	harness.Until(t, "the rows, and the warning of the outage", func() bool {
		return j.exists("orders.done") && strings.Contains(j.run.Stderr(), "cannot reach NATS")
	})
	return j
}

func (j *outageJob) workerBuffer() ring.FileStatus {
	buffers := ring.ListReadable([]string{j.path("state")}, "")
	i := slices.IndexFunc(buffers, func(b ring.FileStatus) bool { return b.Info.Identity.Worker == "loader" })
	j.equal("the worker has a buffer", i >= 0, true)
	return buffers[i]
}

// endWorker lets the worker return from publisher.Main, or kills it.
func (j *outageJob) endWorker(kill bool) {
	if kill {
		testutil.Must(j, syscall.Kill(j.workerBuffer().Info.PID, syscall.SIGKILL))
	} else {
		testutil.Must(j, j.orders.Close())
	}
	harness.Until(j.T, "the worker to end", func() bool { return j.exists("ended") })
}

// end lets the script exit with 0.
func (j *outageJob) end() (exitCode int, lastLine string) {
	j.write("go", "")
	exitCode = j.run.Wait()
	lines := strings.Split(strings.TrimSpace(j.run.Stderr()), "\n")
	return exitCode, lines[len(lines)-1]
}

func TestLastLineCountsRecordsOfEndedGoWorker(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ killed, held bool }{
		"killed":                      {killed: true},
		"closed, held by another job": {held: true},
		"killed, held by another job": {killed: true, held: true},
	} {
		t.Run(name, func(t *testing.T) {
			j := startOutageJob(t, 3, "")
			j.endWorker(tt.killed)
			if tt.held {
				j.program(j.logbraid("run", "--app", "other", "--", "cat")...)
				harness.Until(t, "the other job to take the buffer", j.workerBuffer().InUse)
			}
			code, line := j.end()
			if code != 3 || !strings.HasPrefix(line, "logbraid: incomplete: 3 records not delivered yet; ") {
				t.Errorf("got exit code %d and the last line %q, want 3 and 3 undelivered records", code, line)
			}
		})
	}
}

// The worker may still deliver its records, and reports for itself if it cannot.
func TestLastLineOmitsRunningGoWorker(t *testing.T) {
	j := startOutageJob(t, 3, "")
	if code, line := j.end(); code != 0 || line != "logbraid: 0 records sent" {
		t.Errorf("got exit code %d and the last line %q, want 0 and no records", code, line)
	}
	j.endWorker(false)
}

func TestLastLineCountsDropsOfGoWorker(t *testing.T) {
	const rows = 300 // of 1 KB each
	j := startOutageJob(t, rows, "LOGBRAID_BUFFER=64KiB LOGBRAID_OVERFLOW=shed")
	j.endWorker(false)
	code, line := j.end()

	j.server.Restart()
	j.startCollector()
	j.drainBuffers()
	dropped := rows - len(j.log().with("row "))
	if code != 3 || !strings.Contains(line, fmt.Sprintf(" %d records dropped", dropped)) {
		t.Errorf("got exit code %d and the last line %q, want 3 and %d dropped records", code, line, dropped)
	}
}

// A worker of a parallel job with the same app has ended, and its last record is still being delivered.
func TestStrictIgnoresBufferOfAnotherJob(t *testing.T) {
	c := newCell(t, entry{launcher: "run", location: remoteLog})
	c.prepare()
	c.env = append(c.env, "LOGBRAID_APP=etl", "LOGBRAID_BUFFER_DIR="+c.path("state"))
	healthy := c.program(c.logbraid("run", "--strict", "--", "cat")...)
	healthy.Send("row loaded")
	c.await(1, "row loaded")

	var other ring.Owner
	other.Identity.App = "etl"
	other.Identity.Worker = "other"
	other.Identity.Run = "OTHERRUN23"
	buffer := testutil.Value(ring.Create(c.path("state/"+ring.FileName(other.Identity)), 64<<10, other))
	defer buffer.Close()
	testutil.Value(buffer.Append([]byte(`{"level":"info","msg":"in flight"`), 100))
	buffer.Seal()

	healthy.CloseInput()
	if code, got := healthy.Wait(), healthy.Stderr(); code != 0 || !strings.HasSuffix(got, "logbraid: 1 record sent\n") {
		t.Errorf("got exit code %d and %q, want 0 and 1 record sent", code, got)
	}
}
