package statefile

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

type state struct{ Version, N int }

func TestLoad(t *testing.T) {
	path := filepath.Join(t.TempDir(), "state")
	var got state
	if found, err := Load(path, 1, &got); found || err != nil {
		t.Errorf("a missing file: %v, %v", found, err)
	}
	testutil.Must(t, SaveJSON(path, state{1, 7}, ModePrivate))
	if found, err := Load(path, 2, &got); !found || err != nil || got.N != 7 {
		t.Errorf("an older version: %+v, %v, %v", got, found, err)
	}
	for text, want := range map[string]error{`{"version":2,"n":"other"}`: ErrNewer, "\x00\x00": ErrDamaged, "": ErrDamaged, `{"version":1`: ErrDamaged} {
		testutil.Must(t, SaveText(path, text))
		if _, err := Load(path, 1, &got); !errors.Is(err, want) {
			t.Errorf("%q: %v, want %v", text, err, want)
		}
	}
}

func TestTemporaryFilesAreRemoved(t *testing.T) {
	dir := t.TempDir()
	stale, fresh, blocked := filepath.Join(dir, ".new-1"), filepath.Join(dir, ".new-2"), filepath.Join(dir, "blocked")
	long := time.Now().Add(-2 * time.Hour)
	testutil.Must(t, errors.Join(SaveText(stale, ""), os.Chtimes(stale, long, long), SaveText(fresh, ""), os.MkdirAll(filepath.Join(blocked, "x"), 0o700)))
	if SaveText(blocked, "text") == nil {
		t.Error("a directory was replaced")
	}
	RemoveStaleTemps(dir)
	if left, _ := os.ReadDir(dir); len(left) != 2 || left[0].Name() != ".new-2" {
		t.Errorf("left: %v", left)
	}
}
