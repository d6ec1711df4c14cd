package layout

import (
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/klauspost/compress/zstd"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// One form is whole, and another is cut at various lengths.
func TestReadersTakeTheWholeForm(t *testing.T) {
	text := []byte(recordOf(1) + recordOf(2))
	encoder := testutil.Value(zstd.NewWriter(nil, zstd.WithSingleSegment(true)))
	forms := map[string][]byte{"": text, ".gz": testutil.Gzip(text), ".zst": encoder.EncodeAll(text, nil), ".xz": []byte("\xfd7zXZ\x00")}
	for _, suffix := range []string{".000001", ".2026-01-01_0000001", "-20260101", ".1"} {
		for _, whole := range []string{"", ".gz", ".zst"} {
			for other, content := range forms {
				if other == whole {
					continue
				}
				log := filepath.Join(t.TempDir(), "a")
				testutil.Must(t, os.WriteFile(log+suffix+other, content, 0o600))
				earlier := testutil.Value(ListRotated(log))
				testutil.Must(t, os.WriteFile(log+suffix+whole, forms[whole], 0o600))
				for _, length := range []int{0, 3, len(content) / 2, len(content) - 1, len(content)} {
					testutil.Must(t, os.WriteFile(log+suffix+other, content[:length], 0o600))
					expectOneFile(t, testutil.Value(ListRotated(log)), text)
					if suffix != ".1" {
						expectOneFile(t, earlier, text)
					}
				}
			}
		}
	}
}

func expectOneFile(t *testing.T, files []File, want []byte) {
	t.Helper()
	if len(files) != 1 {
		t.Fatalf("got %d files, want 1: %v", len(files), files)
	}
	h, done, err := files[0].Open()
	testutil.Must(t, err)
	defer done()
	in, err := Decompress(io.NewSectionReader(h, 0, 1<<20))
	testutil.Must(t, err)
	defer in.Close()
	if got, err := io.ReadAll(in); err != nil || string(got) != string(want) {
		t.Fatalf("%s: got %q, %v; want %q", h.Name(), got, err, want)
	}
}
