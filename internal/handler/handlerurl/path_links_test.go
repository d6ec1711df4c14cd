package handlerurl

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestRelativePathThroughLinks(t *testing.T) {
	needs.Unix(t, "create symbolic links")
	top := t.TempDir()
	t.Chdir(top)
	for _, dir := range []string{"real/logs/sub", "other"} {
		testutil.Must(t, os.MkdirAll(dir, 0o700))
	}
	for link, target := range map[string]string{
		"link":            "real",
		"absolute":        top + "/real/logs",
		"deep":            "real/logs/sub",
		"early":           "link/new",
		"real/logs/up":    "../new",
		"real/logs/alias": "sub",
		"real/logs/out":   "../../other",
		"other/file.log":  "../real/logs/app.log",
		"cycle":           "cycle",
	} {
		testutil.Must(t, os.Symlink(target, link))
	}
	for _, c := range []struct{ dir, path, want string }{
		{"real/logs", "link/logs/a.log", "a.log"},
		{"link/logs", "real/logs/a.log", "a.log"},
		{"link/logs", "absolute/{app}/a.log", "{app}/a.log"},
		{"real/logs", "deep/a.log", "sub/a.log"},
		// The directory does not exist yet.
		{"real/new/logs", "link/new/logs/x/a.log", "x/a.log"},
		{"link/new/logs", "real/new/logs/a.log", "a.log"},
		{"real/new", "early/a.log", "a.log"},
		{"real/new", "absolute/up/a.log", "a.log"},
		// Below the directory, a path keeps its spelling.
		{"real/logs", "real/logs/alias/a.log", "alias/a.log"},
		{"real/logs", "link/logs/alias/a.log", "alias/a.log"},
		{"real/logs", "link/logs/out/a.log", "out/a.log"},
		// These are outside.
		{"real/logs", "link/a.log", ""},
		{"real/logs", "link/logs2/a.log", ""},
		{"real/logs", "other/a.log", ""},
		{"real/logs", "other/file.log", ""},
		{"real/logs", "cycle/a.log", ""},
	} {
		for _, path := range []string{c.path, filepath.Join(top, c.path)} {
			got, err := RelativePath(filepath.Join(top, c.dir), path)
			if got != c.want || (err != nil) != (c.want == "") {
				t.Errorf("%s in %s: got %q, %v, want %q", path, c.dir, got, err, c.want)
			}
		}
	}
}

func TestFileNameAloneInLinkedWorkingDirectory(t *testing.T) {
	needs.Unix(t, "create symbolic links")
	logs, link := t.TempDir(), filepath.Join(t.TempDir(), "link")
	testutil.Must(t, os.Mkdir(logs+"/sub", 0o700))
	testutil.Must(t, os.Symlink(logs, link))
	for workDir, want := range map[string]string{link + "/sub": "sub/a.log", link: "a.log", filepath.Dir(link): "a.log"} {
		t.Chdir(workDir)
		forTakeover, _ := Parse(WithAbsolutePaths(workDir, logs, []string{"file://a.log"})[0])
		for _, path := range []string{"a.log", forTakeover.Destination} {
			if got, err := RelativePath(logs, path); got != want {
				t.Errorf("%s from %s: got %q, %v, want %q", path, workDir, got, err, want)
			}
		}
	}
}
