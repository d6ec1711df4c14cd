//go:build unix

package embedded

import (
	"io"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestPrintedLinesHaveRedactedFields(t *testing.T) {
	t.Parallel()
	for _, noRelay := range []bool{false, true} {
		cfg := Config{Dir: t.TempDir(), FSync: "never", ConsoleErr: io.Discard, NoRelay: noRelay}
		cfg.ReplaceAttr = hideTestSecrets
		m := start(t, cfg)
		const fields = "trial=17 password=" + secretMark
		cmd := m.Command(testutil.Context(t), "w1", "sh", "-c", `echo printed >&2; printf %s "$LOGBRAID_FIELDS"`)
		cmd.Env = append(cmd.Env, "LOGBRAID_FIELDS="+fields)
		if got, err := cmd.Output(); err != nil || string(got) != fields {
			t.Errorf("the worker got the fields %q (%v), want %q", got, err, fields)
		}
		testutil.Must(t, m.Close(testutil.Context(t)))
		log := testutil.ReadFile(t, filepath.Join(cfg.Dir, "app.jsonl"))
		checkNoSecret(t, "the log", log)
		if want := `"msg":"printed","trial":17,"password":"***"`; !strings.Contains(log, want) {
			t.Errorf("want %s in the log, got:\n%s", want, log)
		}
	}
}
