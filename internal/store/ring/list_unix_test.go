//go:build unix

package ring

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestList(t *testing.T) {
	dir := t.TempDir()
	r := createIn(t, dir)
	mustAppend(t, r, body(record.Info, 100, "one"))
	want := map[string]error{FileName(testID): nil, "x-empty.ring": ErrEmptyFile, "x-text.ring": ErrBadHeader,
		"x-old.ring.damaged": ErrQuarantined, "x-pipe.ring": ErrNotRegular, "x-link.ring": ErrNotRegular}
	err := errors.Join(syscall.Mkfifo(filepath.Join(dir, "x-pipe.ring"), 0o600), os.Symlink(FileName(testID), filepath.Join(dir, "x-link.ring")))
	for name, text := range map[string]string{"x-empty.ring": "", "x-text.ring": "text", "x-old.ring.damaged": "text", "x.crash": "text"} {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	testutil.Must(t, err)

	files, err := List(dir, "")
	if err != nil || len(files) != len(want) {
		t.Fatalf("%d files, want %d: %v", len(files), len(want), err)
	}
	for _, f := range files {
		if reason, ok := want[filepath.Base(f.Path)]; !ok || !errors.Is(f.Err, reason) {
			t.Errorf("%s: %v, want %v", f.Path, f.Err, reason)
		}
	}
	if files, _ := List(dir, "x-e"); len(files) != 1 {
		t.Errorf("with a prefix: %v", files)
	}
	files = ListReadable([]string{filepath.Join(dir, "gone"), dir}, "")
	if len(files) != 1 || files[0].Info.Identity != testID || files[0].Stats.Pending != 1 {
		t.Errorf("readable: %+v", files)
	}
}

func TestRecountUnackedIgnoresLaterRecords(t *testing.T) {
	dir := t.TempDir()
	r := createIn(t, dir)
	mustAppend(t, r, body(record.Info, 100, "one"))
	mustAppend(t, r, body(record.Info, 100, "two"))
	f := ListReadable([]string{dir}, "")[0]
	mustAppend(t, r, body(record.Info, 100, "three"))
	if n := f.RecountUnacked(); n != 2 {
		t.Errorf("%d remain before the answer, want 2", n)
	}
	releaseBatches(t, r, 1)
	mustAppend(t, r, body(record.Info, 100, "four"))
	if n := f.RecountUnacked(); n != 0 {
		t.Errorf("%d remain after the answer, want 0", n)
	}
}

// Between fork and exec, a child has a duplicate of every descriptor.
func TestCloseUnlocksDespiteAForkedChild(t *testing.T) {
	r := createIn(t, t.TempDir())
	path := r.Path()
	for _, holder := range []string{"owner", "drainer"} {
		duplicate := testutil.Value(syscall.Dup(int(r.headerSegment.openFiles[0].Fd())))
		defer syscall.Close(duplicate)
		testutil.Must(t, r.Close())
		var err error
		r, _, err = OpenLeftover(path)
		if err != nil {
			t.Fatalf("after the %s's Close: got %v, want the file unlocked", holder, err)
		}
	}
	testutil.Must(t, r.Close())
}
