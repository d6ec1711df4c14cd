package ring

import (
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

type countingReader struct {
	io.ReaderAt
	bytes int
}

func (c *countingReader) ReadAt(p []byte, at int64) (int, error) {
	n, err := c.ReaderAt.ReadAt(p, at)
	c.bytes += n
	return n, err
}

func TestLoadingASmallLeftoverSkipsTheHoleOfItsIndex(t *testing.T) {
	path := filepath.Join(t.TempDir(), FileName(testID))
	r := testutil.Value(Create(path, 16<<20, Owner{Identity: testID, UnlimitedBuffer: true}))
	testutil.Value(r.Append(body(record.Info, 100, "m"), 100))
	testutil.Must(t, r.Close())
	f := testutil.Value(os.Open(path))
	defer f.Close()
	size := testutil.Value(f.Stat()).Size()
	if uint64(size) == r.layout.size() {
		t.Skip("the file has its full length on this system")
	}
	counted := &countingReader{ReaderAt: f}
	loaded, damaged, err := load(counted)
	testutil.Must(t, err)
	defer loaded.Close()
	if pending := loaded.Stats().Pending; pending != 1 || damaged != 0 || counted.bytes > 4*pageSize {
		t.Errorf("read %d bytes for %d records, %d of them damaged; want a few pages for one", counted.bytes, pending, damaged)
	}
	if r.layout.mayHaveGrown(f, size, 1) {
		t.Error("a drainer would list the directory for this file")
	}
}
