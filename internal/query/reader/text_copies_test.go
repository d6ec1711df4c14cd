package reader

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestTextLogDuplicatingJSONLogIsSkippedOrReported(t *testing.T) {
	for _, c := range []struct {
		filter, names string
		records       int
		note          string
	}{
		{"", "app.jsonl app.log app.log.1", 1, "are skipped"},
		{"", "app.log . other.log", 2, "are skipped"},
		{"", "app.log.1 other.log", 2, ""},
		{"level=info", "app.jsonl app.log.1", 2, "count twice"},
	} {
		dir := t.TempDir()
		testutil.Must(t, os.Mkdir(layout.StatePath(dir), 0o700))
		testutil.Must(t, layout.WriteHandlers(dir, []layout.FileHandler{{Path: "app.jsonl", JSON: true, Main: true, Filter: c.filter}, {Path: "app.log"}}))
		stored := []byte(line("w1", 1, record.Info, "a"))
		text := record.AppendText(nil, stored, record.TextOptions{})
		for name, content := range map[string][]byte{"app.jsonl": stored, "app.log": text, "app.log.1": text, "other.log": text} {
			testutil.Must(t, os.WriteFile(filepath.Join(dir, name), content, 0o600))
		}
		var paths []string
		for name := range strings.FieldsSeq(c.names) {
			paths = append(paths, filepath.Join(dir, name))
		}
		log, err := Open(paths...)
		testutil.Must(t, err)
		records := 0
		err = log.Read(t.Context(), Request{}, func(Result) error { records++; return nil })
		if notes := strings.Join(log.Caveats(), "\n"); err != nil || records != c.records || !strings.Contains(notes, c.note) {
			t.Errorf("%+v: %d records, %v, %s", c, records, err, notes)
		}
	}
}
