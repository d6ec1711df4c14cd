package ring

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestLeftoverWithoutOneOfItsFilesIsLeftAlone(t *testing.T) {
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
		if _, _, err := OpenLeftover(path); err == nil || !strings.Contains(err.Error(), name+" ") {
			t.Fatalf("got %v, want an error that names %s", err, name)
		}
		testutil.Must(t, os.WriteFile(name, nil, 0o600)) // as the error advises
		r, _, err := OpenLeftover(path)
		testutil.Must(t, err)
		testutil.Must(t, r.Close())
	}
}
