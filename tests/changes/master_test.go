//go:build unix

package changes

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/checker"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// Between starts of an embedded master, its .logbraid is replaced by a backup, and later deleted. That directory also holds
// the server's stream and the workers' buffers.
func TestMasterStateRestoredOrDeleted(t *testing.T) { harness.EachDelivery(t, masterStateChanged) }

func masterStateChanged(t *testing.T, delivery string) {
	r := &rig{t: t, dir: t.TempDir(), ledgers: t.TempDir()}
	start := func() {
		t.Helper()
		harness.Start(t, harness.Command{Env: []string{"JOB_LEDGERS=" + r.ledgers}, Args: []string{
			harness.Program(t, "embedded"), "--dir", r.dir, "--delivery", delivery, "--stream-keep", "1h", "-n", "2", "--", os.Args[0],
		}}).WaitOK()
	}
	start()
	backup := filepath.Join(t.TempDir(), "yesterday")
	r.copy(r.state(), backup)
	start()
	start()
	testutil.Must(r.t, os.RemoveAll(r.state()))
	r.copy(backup, r.state())
	start()
	testutil.Must(r.t, os.RemoveAll(r.state()))
	start()
	harness.Check(t, r.ledgers, checker.Destination{Path: filepath.Join(r.dir, "app.jsonl")}, checker.Destination{Path: filepath.Join(r.dir, "app.log"), Format: checker.Text})
}
