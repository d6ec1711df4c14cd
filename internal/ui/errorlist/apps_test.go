package errorlist

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A container's ID alone does not say which of a collector's services has failed.
func TestAppIsNamedBesideAHealthyApp(t *testing.T) {
	const line = `{"time":"2020-03-10T03:00:00.000000000Z","level":%q,"logger":"logbraid","msg":%q,` +
		`"app":%q,"worker":%q,"run":%q,"seq":1}` + "\n"
	for healthy, want := range map[string]string{"loader": " pricer/0d0aced9adc9 ", "pricer": " 0d0aced9adc9 "} {
		dir := t.TempDir()
		log := fmt.Sprintf(line, "info", wire.MsgCollectorStarted, "logbraid", "collector", "AAAAAAAAAA") +
			fmt.Sprintf(line, "info", "loaded", healthy, "9088aafb29b7", "BBBBBBBBBB") +
			fmt.Sprintf(line, "error", "no price", "pricer", "0d0aced9adc9", "CCCCCCCCCC")
		testutil.WriteFile(t, filepath.Join(dir, "app.jsonl"), log)
		var out strings.Builder
		o := Options{Dirs: []string{dir}, Out: &out, Show: func(reader.Result) error { return nil }}
		testutil.Must(t, Run(t.Context(), o))
		if !strings.Contains(out.String(), want) {
			t.Errorf("beside %s: got\n%swant the worker %q", healthy, &out, want)
		}
	}
}
