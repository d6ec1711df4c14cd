package ring

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestLeftoverNamesItsMissingFile(t *testing.T) {
	const files = 3
	for missing := range files {
		path := filepath.Join(t.TempDir(), "w-R"+Suffix)
		owner := Owner{Identity: record.Identity{App: "a", Worker: "w", Run: "R"}, UnlimitedBuffer: true}
		r := testutil.Value(Create(path, minCapacity, owner))
		for len(r.extraSegments) < files {
			testutil.Value(r.Append(append([]byte(`{"msg":"`), append(bytes.Repeat([]byte("x"), 1000), '"')...), 100))
		}
		name := r.extraSegments[missing].filePath
		testutil.Must(t, r.Close())
		testutil.Must(t, os.Remove(name))
		if got := missingFileOf(t, path); got != name {
			t.Errorf("got %q, want %s", got, name)
		}
		testutil.Must(t, os.WriteFile(name, nil, 0o600)) // as drain advises for a file that is gone
		if got := missingFileOf(t, path); got != "" {
			t.Errorf("%s is still missing", got)
		}
	}
}

func missingFileOf(t *testing.T, path string) string {
	r, _, err := OpenLeftover(path)
	testutil.Must(t, err)
	defer r.Close()
	return r.MissingFile()
}
