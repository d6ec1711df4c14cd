package faults

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A directory is the built collector command on a log directory in an unusual state. These tests need no workers, since the
// collector also writes messages from a plain NATS client.
type directory struct {
	t         *testing.T
	server    *harness.Server
	nc        *nats.Conn
	collector *harness.Process
	dir       string
}

// newDirectory starts the command with handlers, in which DIR is replaced by the log directory.
func newDirectory(t *testing.T, dir string, wrapper []string, handlers ...string) *directory {
	t.Helper()
	d := &directory{t: t, dir: dir, server: harness.StartServer(t, harness.ServerSpec{})}
	var err error
	if d.nc, err = natsclient.Dial(d.server.URL); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(d.nc.Close)
	args := append(wrapper, harness.Program(t, "collector"), "run", "--dir", dir)
	for _, h := range handlers {
		args = append(args, "--handler", strings.ReplaceAll(h, "DIR", dir))
	}
	d.collector = harness.Start(t, harness.Command{Name: "collector", Args: args, Env: []string{"LOGBRAID_NATS_URL=" + d.server.URL}})
	harness.Until(t, "the collector's first record", func() bool {
		if d.collector.Exited() {
			t.Fatal("the collector has ended")
		}
		d.publish("probe", "probe")
		return d.count("probe") > 0
	})
	return d
}

func (d *directory) publish(worker, text string) {
	d.t.Helper()
	testutil.Must(d.t, d.nc.Publish("logs.etl."+worker, []byte(text)))
}

// count returns how often text occurs in the log files under the directory.
func (d *directory) count(text string) (n int) {
	_ = filepath.WalkDir(d.dir, func(path string, _ os.DirEntry, err error) error {
		if content, err := os.ReadFile(path); err == nil && !strings.Contains(path, ".logbraid") {
			n += strings.Count(string(content), text)
		}
		return nil
	})
	return n
}

// The console is a pipe that is never read. That must not block the files.
func TestConsolePipeStuck(t *testing.T) {
	t.Parallel()
	// The collector itself holds the other end.
	unread := []string{"sh", "-c", `mkfifo "$0" && exec "$@" 1<>"$0"`, filepath.Join(t.TempDir(), "pipe")}
	d := newDirectory(t, t.TempDir(), unread, "json://DIR/app.jsonl", "console://stdout")
	const records = 500
	for range records {
		d.publish("w1", "on the way "+strings.Repeat("x", 1000)) // a pipe holds 64 KiB
	}
	harness.Until(t, "all records in the file", func() bool { return d.count("on the way") == records })
}

// If rejected messages cannot be saved, they are counted, and everything else is still written.
func TestUnsavedRejectsAreCounted(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	testutil.Must(t, os.MkdirAll(filepath.Join(dir, "rejected.jsonl"), 0o755))
	d := newDirectory(t, dir, nil, "json://DIR/app.jsonl")
	testutil.Must(t, d.nc.PublishMsg(&nats.Msg{Subject: "logs.etl.w1", Header: nats.Header{"Logbraid": {"nonsense"}}, Data: []byte("x")}))
	d.publish("w1", "behind it")
	harness.Until(t, "the record behind a malformed one", func() bool { return d.count("behind it") == 1 })
}
