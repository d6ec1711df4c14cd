package consumer

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// chdirThroughLink enters a new directory beside the log, with a symbolic link elsewhere as $PWD. It returns the link.
func (l fileLog) chdirThroughLink() string {
	if runtime.GOOS == "windows" {
		l.t.Skip("Windows resolves .. before symbolic links")
	}
	target := filepath.Join(l.dir, "..", "work")
	link := filepath.Join(l.t.TempDir(), "current")
	testutil.Must(l.t, os.MkdirAll(target, 0o700))
	testutil.Must(l.t, os.Symlink(target, link))
	l.t.Chdir(link)
	return link
}

func TestRelativePathsSurviveChdir(t *testing.T) {
	for name, cfg := range map[string]Config{
		"directory": {Dir: "../logs.1", Durable: "d"},
		"file":      {Dir: "../logs.1/app.jsonl", Durable: "d"},
		"state":     {Dir: "../logs.1", Durable: "d", StateDir: "state"},
		"merge":     {Dirs: []string{"../logs.1", "../more"}},
	} {
		t.Run(name, func(t *testing.T) {
			l := newFileLog(t)
			l.write("A", 1, 2)
			other := filepath.Join(l.dir, "..", "more")
			fileLog{t, other, filepath.Join(other, "app.jsonl")}.write("A", 2)
			link := l.chdirThroughLink()
			c := testutil.Value(Start(t.Context(), cfg))
			testutil.Must(t, os.Remove(link)) // as a deployment would
			t.Chdir(t.TempDir())
			if got := describeNext(t.Context(), c, -1); got != "A1 A2" {
				t.Errorf("got %q, want both records", got)
			}
			testutil.Must(t, c.Close())
			if cfg.Durable != "" {
				l.chdirThroughLink()
				l.write("A", 3)
				l.expect(cfg, "A3")
			}
		})
	}
}

func TestOtherProgramsFileKeepsItsRun(t *testing.T) {
	for _, path := range []string{"other.log", "../other.log"} {
		l := newFileLog(t)
		l.write("A", 1)
		l.chdirThroughLink()
		testutil.AppendFile(t, path, "2026-11-20T10:00:00Z INFO started\n")
		var want string
		testutil.Must(t, testutil.Value(reader.Open(path)).Read(t.Context(), reader.Request{}, func(f reader.Result) error {
			want = testutil.Value(record.Parse(f.Line)).Run + "1 A1"
			return nil
		}))
		c := l.start(Config{Dirs: []string{path}})
		if filepath.IsLocal(path) {
			t.Chdir(t.TempDir())
		}
		if got := describeNext(t.Context(), c, -1); got != want {
			t.Errorf("%s: got %q, want %q", path, got, want)
		}
	}
}

func TestURLWithoutSchemeIsNotResolvedAsPath(t *testing.T) {
	l := newFileLog(t)
	c := l.start(Config{Dirs: []string{"localhost:1/?token=0123456789abcdef"}, Follow: true})
	l.write("A", 1)
	if got := describeNext(testutil.Context(t), c, 1); !strings.Contains(got, "must begin with http") {
		t.Errorf("got %q, want the error for a missing scheme", got)
	}
}
