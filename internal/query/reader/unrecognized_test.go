package reader

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestUnrecognizedLogFilesAreReported(t *testing.T) {
	other := line("w2", 31, record.Info, "row loaded")
	for _, tt := range []struct {
		name, text string
		reported   bool
	}{
		{"app.jsonl.gz", other, true},
		{"app.1.jsonl", other, true}, // logrotate's "extension"
		{"app-20261225.jsonl.gz", other, true},
		{"app-2026-12-25T10-00-00.000.jsonl", other, true},
		{"app.jsonl.1.zip", other, true},
		{"app.jsonl.old", other, true},
		{"app.jsonl.old", line("w1", 21, record.Info, "row loaded"), false}, // a copy
		{"app.1.jsonl", "", false},
		{"app.jsonl.000003.gz.tmp", other, false},
		{"app.jsonl.damaged-1", other, false},
		{"app-errors.jsonl", other, false},
		{"app.log.1", other, false},
	} {
		dir := filepath.Dir(writeLog(t))
		path := filepath.Join(dir, tt.name)
		testutil.WriteFile(t, path, tt.text)
		log, err := Open(dir)
		testutil.Must(t, err)
		if notes := strings.Join(log.Caveats(), "\n"); strings.HasPrefix(notes, path+" is not read") != tt.reported || !tt.reported && notes != "" {
			t.Errorf("%s: %q", tt.name, notes)
		}
		if !tt.reported {
			continue
		}
		if log, err = Open(dir, path); err != nil {
			t.Fatal(err)
		}
		var got []int
		if err := log.Read(t.Context(), Request{}, collectNumbers(&got)); err != nil || !slices.Equal(got, upTo(1, 31)) || log.Caveats() != nil {
			t.Errorf("with %s added: %v, %v, %q", tt.name, got, err, log.Caveats())
		}
	}
}
