package collector

import (
	"bytes"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestTinyRotateSizeGetsWarning(t *testing.T) {
	for size, want := range map[string]int{"100": 1, "1KiB": 0, "100MiB": 0} {
		var out bytes.Buffer
		dir := t.TempDir()
		newRigWith(t, Config{
			Dir:         dir,
			Handlers:    []string{"json://" + filepath.ToSlash(dir) + "/app.jsonl?rotate=" + size},
			Diagnostics: slog.New(slog.NewTextHandler(&out, nil)),
		})
		if got := strings.Count(out.String(), "is in bytes"); got != want {
			t.Errorf("rotate=%s: got %d warnings, want %d: %s", size, got, want, &out)
		}
	}
}

func TestRebuildWarnsOnlyInItsRecordUnlessItFails(t *testing.T) {
	for err, want := range map[error]int{nil: 0, io.ErrUnexpectedEOF: 1} {
		var out bytes.Buffer
		r := newReporter(slog.New(slog.NewTextHandler(&out, nil)))
		r.reportDirEvent(logdir.Event{Kind: logdir.Rebuilt, Err: err})
		records, warnings := len(r.take(nil)), strings.Count(out.String(), "level=WARN")
		if records != 1 || warnings != want {
			t.Errorf("error %v: got %d records and %d warnings, want 1 and %d", err, records, warnings, want)
		}
	}
}

func TestFormatterWithReservedNameGetsWarning(t *testing.T) {
	for name, want := range map[string]int{"json": 1, "text": 1, "own": 0} {
		var out bytes.Buffer
		newRigWith(t, Config{
			Dir:         t.TempDir(),
			Handlers:    []string{"file://DIR/app.log?format=" + name},
			Formats:     map[string]logrus.Formatter{name: &logrus.JSONFormatter{}},
			Diagnostics: slog.New(slog.NewTextHandler(&out, nil)),
		})
		if got := strings.Count(out.String(), "formatter is not used"); got != want {
			t.Errorf("format=%s: got %d warnings, want %d: %s", name, got, want, &out)
		}
	}
}

func TestWarningsGoToStderrWithoutDiagnostics(t *testing.T) {
	stderr := testutil.Value(os.Create(filepath.Join(t.TempDir(), "stderr")))
	defer stderr.Close()
	defer func(original *os.File) { os.Stderr = original }(os.Stderr)
	os.Stderr = stderr
	newRigWith(t, Config{Dir: t.TempDir(), Handlers: []string{"json://DIR/app.jsonl?rotate=100"}})
	if got := testutil.ReadFile(t, stderr.Name()); strings.Count(got, "\n") != 1 || !strings.Contains(got, "is in bytes") {
		t.Errorf("got %q on standard error, want only the warning about the size", got)
	}
}
