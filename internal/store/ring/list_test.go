package ring

import (
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestListAndCheckLocks(t *testing.T) {
	file := func(name, content string) func(*testing.T, string) {
		return func(t *testing.T, dir string) {
			testutil.Must(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
		}
	}
	for _, c := range []struct {
		name      string
		prepare   func(t *testing.T, dir string)
		allLocked bool
	}{
		{"other file", file("notes.txt", "text"), true},
		{"quarantined file", file("w"+Suffix+damagedSuffix, "text"), true},
		{"missing directory", func(t *testing.T, dir string) { testutil.Must(t, os.Remove(dir)) }, true},
		{"dead owner", func(t *testing.T, dir string) { testutil.Must(t, createIn(t, dir).Close()) }, false},
		{"damaged file", file("w"+Suffix, "text"), false},
		{"empty file", file("w"+Suffix, ""), false},
	} {
		t.Run(c.name, func(t *testing.T) {
			dirs := []string{t.TempDir(), t.TempDir()}
			c.prepare(t, dirs[0])
			alive := createIn(t, dirs[1])
			defer func() { _ = alive.Close() }()
			files, allLocked := ListAndCheckLocks(dirs)
			if allLocked != c.allLocked {
				t.Errorf("got allLocked %t, want %t", allLocked, c.allLocked)
			}
			if want := ListReadable(dirs, ""); !reflect.DeepEqual(files, want) {
				t.Errorf("got files %+v, want %+v", files, want)
			}
		})
	}
}
