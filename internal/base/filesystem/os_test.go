package filesystem

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestRenameNoReplace(t *testing.T) {
	dir := t.TempDir()
	root := testutil.Value(OS{}.Open(dir))
	defer root.Close()
	testutil.Must(t, root.Mkdir("sub"))
	path := func(name string) string { return filepath.Join(dir, "sub", name) }
	testutil.WriteFile(t, path("ours"), "ours")
	testutil.WriteFile(t, path("theirs"), "theirs")

	if err := root.RenameNoReplace("sub/ours", "sub/theirs"); !errors.Is(err, fs.ErrExist) {
		t.Errorf("onto an existing file: got %v, want fs.ErrExist", err)
	}
	testutil.Must(t, root.RenameNoReplace("sub/ours", "sub/free"))
	for name, want := range map[string]string{"theirs": "theirs", "free": "ours"} {
		if got := testutil.ReadFile(t, path(name)); got != want {
			t.Errorf("%s has %q, want %q", name, got, want)
		}
	}
	if _, err := os.Lstat(path("ours")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the old name: got %v, want fs.ErrNotExist", err)
	}
}
