//go:build unix

package compat

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// alerts.json keeps the commands that warned with a stack under the key ID/warn, apart from those that failed with it.
func TestStoredAlertKeysByLevel(t *testing.T) {
	eachRelease(t, "0.13.0", func(t *testing.T, old tree) { bothWays(t, old, checkAlertKeysByLevel) })
}

func checkAlertKeysByLevel(t *testing.T, writer, reader tree) {
	const stack = `Traceback (most recent call last):\n  File \"a.py\", line 5, in send\n    post()\nOSError: reset`
	dir := t.TempDir()
	runJob := func(v tree, script, level string, wantAlert bool) {
		t.Helper()
		testutil.WriteFile(t, filepath.Join(dir, "line"), `{"level":"`+level+`","msg":"upload failed","stack":"`+stack+"\"}\n")
		testutil.WriteFile(t, filepath.Join(dir, script), "cat line\n")
		testutil.WriteFile(t, filepath.Join(dir, "alerts"), "")
		r := v.sh(t, dir, "", "LOGBRAID_ALERT='cat >>alerts' logbraid run --app shop -- sh "+script)
		alerts := testutil.ReadFile(t, filepath.Join(dir, "alerts"))
		if r.code != 0 || strings.Contains(alerts, "upload failed") != wantAlert {
			t.Fatalf("%s at level %s: got the alerts %q, want an alert: %t; %+v", script, level, alerts, wantAlert, r)
		}
	}
	runJob(writer, "orders.sh", "warn", true)
	if saved := testutil.ReadFile(t, filepath.Join(dir, "logs/.logbraid/alerts.json")); !strings.Contains(saved, `/warn"`) {
		t.Fatalf("got no key of a warning in %s", saved)
	}
	runJob(reader, "refunds.sh", "warn", true)
	runJob(reader, "orders.sh", "warn", false)
	runJob(reader, "orders.sh", "error", true)
	runJob(writer, "orders.sh", "error", false)
}
