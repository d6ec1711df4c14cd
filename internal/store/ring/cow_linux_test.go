package ring

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// On btrfs, rewriting a page allocates a new block. On a full disk that fails, and the store faults. The ring continues in
// memory.
func TestSpillOnFullDiskThatCopiesOnWrite(t *testing.T) {
	if testutil.Race {
		t.Skip("a fault in an atomic store is fatal under the race detector")
	}
	dir := t.TempDir()
	image := filepath.Join(t.TempDir(), "image")
	for _, cmd := range [][]string{{"truncate", "-s", "120M", image}, {"mkfs.btrfs", "-q", image}, {"mount", "-o", "loop", image, dir}} {
		if out, err := exec.Command(cmd[0], cmd[1:]...).CombinedOutput(); err != nil {
			t.Skipf("no btrfs here: %v: %s", err, out)
		}
	}
	t.Cleanup(func() { _ = unix.Unmount(dir, 0) })
	r, err := Create(filepath.Join(dir, FileName(testID)), 1<<20, Owner{Identity: testID, SubjectPrefix: "logs"})
	testutil.Must(t, err)
	defer func() { _ = r.Remove() }()
	wrapAround := func() {
		for range 5000 {
			for {
				_, err := r.Append(body(record.Info, 300, "m"), 100)
				if err == nil {
					break
				}
				if !errors.Is(err, ErrFull) {
					t.Fatal(err)
				}
				_, b, _ := r.PeekBatch(100<<10, 1000)
				r.Release(b.Last)
			}
		}
	}
	wrapAround()
	filler, err := os.Create(filepath.Join(dir, "filler"))
	testutil.Must(t, err)
	defer func() { _ = filler.Close() }()
	for size := 1 << 20; size >= 4096; size /= 2 {
		for block := make([]byte, size); ; {
			if _, err := filler.Write(block); err != nil {
				break // full
			}
		}
		unix.Sync()
	}
	testutil.Must(t, r.SpillErr())
	wrapAround()
	if r.SpillErr() == nil {
		t.Error("the full disk took everything")
	}
}
