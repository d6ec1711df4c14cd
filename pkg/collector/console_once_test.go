package collector

import (
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/base/diagnostics"
	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestConsoleOmitsOnlyWhatADiagnosticHasShownThere(t *testing.T) {
	standard := func(level slog.Level) func(io.Writer) *slog.Logger {
		return func(w io.Writer) *slog.Logger { return diagnostics.Logfmt(w, level) }
	}
	for name, c := range map[string]struct {
		logger               func(io.Writer) *slog.Logger
		console              string
		diagnostics, records int // of two equal events, of which the rate limit suppresses the second diagnostic
	}{
		"the default":       {standard(slog.LevelWarn), "console://stderr", 1, 1},
		"only errors":       {standard(slog.LevelError), "console://stderr", 0, 2},
		"JSON":              {standard(slog.LevelWarn), "console://stderr?format=json", 1, 2},
		"standard output":   {standard(slog.LevelWarn), "console://stdout", 1, 2},
		"another writer":    {func(io.Writer) *slog.Logger { return diagnostics.Logfmt(io.Discard, slog.LevelWarn) }, "console://stderr", 0, 2},
		"the program's own": {func(w io.Writer) *slog.Logger { return slog.New(slog.NewTextHandler(w, nil)) }, "console://stderr", 1, 2},
	} {
		out := new(testutil.Buffer)
		r := newRigWith(t, Config{
			Dir: t.TempDir(), Handlers: []string{"json://DIR/app.jsonl", c.console}, ConsoleOut: out, ConsoleErr: out, Diagnostics: c.logger(out),
		})
		for range 2 {
			r.onDirEvent(logdir.Event{Kind: logdir.ExternalWrite, Path: "app.log"})
		}
		r.commitNext()
		r.close()
		logged := strings.Count(out.String(), `msg="`+string(logdir.ExternalWrite))
		records := strings.Count(out.String(), string(logdir.ExternalWrite)) - logged
		stored := strings.Count(testutil.ReadFile(t, filepath.Join(r.logDir, "app.jsonl")), string(logdir.ExternalWrite))
		if logged != c.diagnostics || records != c.records || stored != 2 {
			t.Errorf("%s: got %d stored records, want 2; want %d diagnostics and %d records in:\n%s", name, stored, c.diagnostics, c.records, out)
		}
	}
}

func TestMissingFilesAreShownUnlessTheyAreTheDeletedOne(t *testing.T) {
	for pattern, want := range map[string]int{"app.log": 0, "app.log*": 1, "app.log.*": 1} {
		out := new(testutil.Buffer)
		cfg := Config{
			Dir: t.TempDir(), Handlers: []string{"json://DIR/app.jsonl", "file://DIR/app.log?rotate=1KiB"},
			Diagnostics: diagnostics.Logfmt(out, slog.LevelWarn),
		}
		r := newRigWith(t, cfg)
		p := newPublisher("etl", "w1")
		p.log(2, record.Info, "l", strings.Repeat("m", 700))
		for seq := range uint64(2) {
			r.enqueue(p, seq+1, seq+1)
			r.commitNext()
		}
		r.close()
		for _, path := range testutil.Value(filepath.Glob(filepath.Join(cfg.Dir, pattern))) {
			testutil.Must(t, os.Remove(path))
		}
		newRigWith(t, cfg)
		if got := strings.Count(out.String(), string(logdir.FilesMissing)); got != want || out.String() == "" {
			t.Errorf("%s deleted: want a warning, and %d about missing files; got:\n%s", pattern, want, out)
		}
	}
}
