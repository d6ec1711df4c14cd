package undelivered

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/logbraid/logbraid/internal/store/layout"
)

func TestDirsPutsInaccessibleDirectoriesLast(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	log, readable, private := t.TempDir(), t.TempDir(), t.TempDir()
	denied, missing := filepath.Join(private, "buffer"), filepath.Join(readable, "gone")
	deny := func(dir string) {
		must(os.Chmod(dir, 0))
		t.Cleanup(func() { must(os.Chmod(dir, 0o700)) })
	}
	deny(private)
	if _, err := os.Stat(denied); !errors.Is(err, fs.ErrPermission) {
		t.Skip("this user is not subject to file modes")
	}
	check := func(want ...string) {
		t.Helper()
		if got, err := Dirs(log, "master-"); err != nil || !slices.Equal(got, want) {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
	}
	list := layout.StatePath(log, layout.BufferDirsFile)
	must(os.Mkdir(layout.StatePath(log), 0o700))

	must(os.WriteFile(list, []byte(missing+"\n"), 0o600))
	check(log)
	must(os.WriteFile(list, []byte(denied+"\n"), 0o600))
	check(log, denied)
	must(os.WriteFile(list, []byte(denied+"\n"+readable+"\n"), 0o600))
	check(readable, denied)
	deny(layout.StatePath(log))
	check(log, layout.StatePath(log, layout.BufferDir))
}
