//go:build unix

package directory

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The collector begins a new active file after a reader has read the journal, and before the reader lists the files.
func TestNewActiveFileDoesNotCountForDeletedOne(t *testing.T) {
	const oldText = `{"msg":"old"}` + "\n"
	for _, c := range []struct {
		name        string
		change      func(path string) error
		wantMissing bool
	}{
		{"deleted", os.Remove, true},
		{"moved by logrotate", func(path string) error { return os.Rename(path, path+".1") }, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), layout.DefaultLog)
			dir := testutil.Value(logdir.Open(t.Context(), filepath.Dir(path), logdir.Options{Sync: logdir.SyncNever}))
			defer dir.Close()
			file := testutil.Value(dir.OpenFile(layout.DefaultLog, logdir.FileOptions{}))
			commit := func(text string) {
				file.Append([]byte(text))
				testutil.Must(t, dir.Commit(logdir.Commit{}))
			}
			commit(oldText)
			commit(oldText) // the catalog leaves out the last commit
			e := New(testutil.Value(Locate(filepath.Dir(path))), Options{}).readEvidence()
			testutil.Must(t, c.change(path))
			e.catalog()
			commit(strings.Repeat(`{"msg":"new"}`+"\n", 3))

			want := ""
			if c.wantMissing {
				want = e.source.missingNote(path)
			}
			if got := e.truncatedNote(func(lackingFile) bool { return true }); got != want {
				t.Errorf("got the note %q, want %q", got, want)
			}
		})
	}
}
