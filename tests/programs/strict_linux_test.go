//go:build integration

package programs

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A strictCase is a Go worker under "logbraid run --strict" that logs rows while the collector is suspended.
// The command hides the worker's output and its exit code.
type strictCase struct {
	local   bool
	prefix  string // of the worker's command line
	killed  bool
	stalled bool   // the collector stays suspended until the job has ended
	want    string // in the last line of a job that exits with 3; DROPPED is the number of rows that the log lacks
}

func TestStrictCountsAllWorkers(t *testing.T) {
	t.Parallel()
	const (
		small   = "LOGBRAID_BUFFER=64KiB LOGBRAID_OVERFLOW=shed "
		dropped = " DROPPED records dropped"
		waiting = " 299 records not delivered yet; the next start sends them from "
	)
	for name, tt := range map[string]strictCase{
		"remote/complete":           {},
		"remote/complete in memory": {prefix: "LOGBRAID_BUFFER_DIR=none"},
		"remote/killed, delivered":  {killed: true},
		"remote/drops":              {prefix: small, want: dropped},
		"remote/drops in memory":    {prefix: small + "LOGBRAID_BUFFER_DIR=none", want: dropped},
		"remote/drops of other app": {prefix: small + "LOGBRAID_APP=other", want: dropped},
		"remote/drops, nested":      {prefix: small + `"$0" exec --`, want: dropped},
		"remote/drops, killed":      {prefix: small, killed: true, want: dropped},
		"remote/waiting":            {killed: true, stalled: true, want: waiting},
		"remote/waiting elsewhere":  {prefix: "LOGBRAID_BUFFER_DIR=own", killed: true, stalled: true, want: waiting + "DIR/own,"},
		"remote/closed in memory":   {prefix: "LOGBRAID_BUFFER_DIR=none", stalled: true, want: " 299 records lost"},
		"remote/killed in memory":   {prefix: "LOGBRAID_BUFFER_DIR=none", killed: true, want: "has not closed its publisher"},
		"local/complete":            {local: true},
		"local/killed, delivered":   {local: true, killed: true},
		"local/drops":               {local: true, prefix: small, want: dropped},
		"local/drops, killed":       {local: true, prefix: small, killed: true, want: dropped},
		"local/waiting elsewhere":   {local: true, prefix: "LOGBRAID_BUFFER_DIR=own", killed: true, want: "unknown"},
		"local/killed in memory":    {local: true, prefix: "LOGBRAID_BUFFER_DIR=none", killed: true, want: "unknown"},
	} {
		t.Run(name, tt.check)
	}
}

func (tt strictCase) check(t *testing.T) {
	const rows = 300 // of 1 KB each
	c := newCell(t, entry{launcher: "run", location: remoteLog})
	if !tt.local {
		c.prepare()
	}
	timeout := "1m"
	if tt.stalled {
		timeout = "100ms"
	}
	testutil.Must(t, syscall.Mkfifo(c.path("orders"), 0o600))
	orders := testutil.Value(os.OpenFile(c.path("orders"), os.O_RDWR, 0))
	defer orders.Close()
	script := `exec >/dev/null 2>&1; ORDERS=orders ` + tt.prefix + ` sh -c 'echo $$ >pid; exec "$@"' sh "$@"; exit 0`
	args := c.logbraid("run", "--strict", "--close-timeout", timeout, "--", "sh", "-c", script, harness.Program(t, "logbraid"))
	run := harness.Start(t, harness.Command{Dir: c.dir, Env: c.env, Role: "strict worker", Args: args})
	collector := run
	if !tt.local {
		collector = c.dirOwner
	}

	order := func(line string) {
		testutil.Value(fmt.Fprintln(orders, line))
		harness.Until(t, line, func() bool { return c.read("orders.done") == line+"\n" })
	}
	order("start")
	collector.Pause()
	order(fmt.Sprint("rows 2 ", rows))
	if tt.killed {
		pid := testutil.Value(strconv.Atoi(strings.TrimSpace(c.read("pid"))))
		testutil.Must(t, syscall.Kill(pid, syscall.SIGKILL))
	}
	if !tt.stalled {
		collector.Signal(syscall.SIGCONT)
	}
	testutil.Must(t, orders.Close())
	code := run.Wait()

	missing := rows - len(c.log().with("row "))
	realDir := testutil.Value(filepath.EvalSymlinks(c.dir))
	want := strings.NewReplacer("DROPPED", strconv.Itoa(missing), "DIR", realDir).Replace(tt.want)
	lines := slices.Collect(strings.Lines(run.Stderr()))
	if tt.want == "" && (code != 0 || missing != 0) {
		t.Errorf("got exit code %d and %d missing rows, want 0 and none:\n%s", code, missing, run.Stderr())
	}
	if tt.want != "" && (code != 3 || !strings.Contains(lines[len(lines)-1], want)) {
		t.Errorf("got exit code %d, want 3 and %q in the last line of:\n%s", code, want, run.Stderr())
	}
}

func init() { roles["strict worker"] = strictWorkerRole }

// strictWorkerRole takes orders once its first row is acknowledged.
func strictWorkerRole(*harness.Role) error {
	publisher.Main(func(ctx context.Context, pub *publisher.Publisher) error {
		pub.Logger("").Info("row 1")
		if err := pub.Flush(ctx); err != nil {
			return err
		}
		return serveOrders(pub.Logger(""))
	})
	return nil
}
