package filesystem

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/windows"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestPrivateModeExcludesOtherUsers(t *testing.T) {
	dir := t.TempDir()
	private, shared, state := filepath.Join(dir, "private"), filepath.Join(dir, "shared"), filepath.Join(dir, "state", "tokens")
	for path, mode := range map[string]fs.FileMode{private: 0o600, shared: 0o640} {
		f, err := OpenFile(path, os.O_WRONLY|os.O_CREATE, mode)
		testutil.Must(t, err)
		f.Close()
	}
	testutil.Must(t, MkdirAll(state, 0o700))
	access := func(path string) string {
		descriptor, err := windows.GetNamedSecurityInfo(path, windows.SE_FILE_OBJECT, windows.DACL_SECURITY_INFORMATION)
		testutil.Must(t, err)
		return descriptor.String()
	}
	for _, path := range []string{private, state, filepath.Dir(state)} {
		text := access(path)
		for _, others := range []string{";WD)", ";BU)", ";AU)"} { // everyone, users, authenticated users
			if strings.Contains(text, others) || text == access(shared) {
				t.Errorf("%s has %s, a shared file %s", path, text, access(shared))
			}
		}
	}
}

// A file opened by this package can be renamed, and its name is free as soon as it is removed. A file opened by package os
// cannot.
func TestOpenFilesCanBeRemoved(t *testing.T) {
	path := filepath.Join(t.TempDir(), "app.log")
	testutil.WriteFile(t, path, "text")
	foreign, err := os.Open(path)
	if err != nil || !RenameBlocked(path) {
		t.Fatalf("not pinned by os.Open: %v", err)
	}
	foreign.Close()
	ours, err := Open(path)
	if err != nil || RenameBlocked(path) {
		t.Fatalf("pinned by Open: %v", err)
	}
	defer ours.Close()
	testutil.Must(t, Remove(path))
	if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the name is still there: %v", err)
	}
	if n, err := ours.Read(make([]byte, 10)); n != 4 {
		t.Errorf("read %d bytes: %v", n, err)
	}
}
