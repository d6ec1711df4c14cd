package layout

import (
	"bytes"
	"encoding/hex"
	"errors"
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

func TestReadersRefuseWhatUnxzHasNotFinished(t *testing.T) {
	text := bytes.Repeat([]byte("line\n"), 60)
	// The output of xz --block-size=150 --check=none.
	archive := testutil.Value(hex.DecodeString("fd377a585a000000ff12d9410200210116000000742fe5a3e00095000b5d00361a4a1f07b4bc07ec00000000" +
		"0200210116000000742fe5a3e00095000b5d00361a4a1f07b4bc07ec0000000000021f96011f96019c32a1a1a8000afc020000000000595a"))
	log := filepath.Join(t.TempDir(), "a")
	testutil.Must(t, os.WriteFile(log+".000001.xz", archive, 0o600))
	earlier := testutil.Value(ListRotated(log))
	for _, length := range []int{0, 200, len(text) - 1} {
		testutil.Must(t, os.WriteFile(log+".000001", text[:length], 0o600))
		if _, err := testutil.Value(ListRotated(log))[0].FirstLine(); !errors.Is(err, errors.ErrUnsupported) {
			t.Errorf("with %d bytes unpacked: got %v, want the error for xz", length, err)
		}
	}
	testutil.Must(t, os.WriteFile(log+".000001", text, 0o600))
	for length := range len(archive) + 1 { // xz is under way, or has kept its input
		testutil.Must(t, os.WriteFile(log+".000001.xz", archive[:length], 0o600))
		expectOneFile(t, testutil.Value(ListRotated(log)), text)
		expectOneFile(t, earlier, text)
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
