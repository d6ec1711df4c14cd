package ring

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// mountTmpfs mounts a file system of the given size in KiB.
func mountTmpfs(t *testing.T, kib int) string {
	t.Helper()
	dir := t.TempDir()
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, fmt.Sprintf("size=%dk", kib)); err != nil {
		t.Skip("cannot mount a small file system:", err)
	}
	t.Cleanup(func() { _ = unix.Unmount(dir, 0) })
	return dir
}

func TestCreateFailsOnFullDisk(t *testing.T) {
	dir := mountTmpfs(t, 8)
	if _, err := Create(filepath.Join(dir, FileName(testID)), 1<<20, Owner{Identity: testID, SubjectPrefix: "logs"}); !errors.Is(err, ErrNoSpace) {
		t.Fatalf("create: %v", err)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) != 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
}

// The disk fills before the buffer does. The ring continues in memory, with all its records.
func TestFullDiskSpillsToMemory(t *testing.T) {
	onFaultyFile(t, mountTmpfs(t, 100), func(*Ring) {})
}

// A page that was written before cannot be written again, as on a full copy-on-write disk. The test uses a page beyond the
// end of the file, which causes the same fault.
func TestMmapWriteFaultSpillsToMemory(t *testing.T) {
	onFaultyFile(t, t.TempDir(), func(r *Ring) { r.lineRegion.allocated = r.lineRegion.size })
}

func onFaultyFile(t *testing.T, dir string, injectFault func(*Ring)) {
	t.Helper()
	r, err := Create(filepath.Join(dir, FileName(testID)), 1<<20, Owner{Identity: testID, SubjectPrefix: "logs"})
	testutil.Must(t, err)
	defer func() { _ = r.Remove() }()
	want := map[uint64][]byte{}
	add := func(n int) {
		for range n {
			b := body(record.Info, 300, fmt.Sprint(len(want)))
			seq := mustAppend(t, r, b)
			want[seq] = line(b, seq)
		}
	}
	add(10)
	first, _, _ := r.PeekBatch(1<<20, 3) // the sender is still reading them
	sent := bytes.Clone(first)
	testutil.Must(t, r.SpillErr())
	injectFault(r)
	add(1000)
	if r.SpillErr() == nil {
		t.Error("the file took everything")
	}
	if !bytes.Equal(first, sent) {
		t.Error("what is being sent has changed")
	}
	if got, _ := drainAll(t, r); !maps.EqualFunc(got, want, bytes.Equal) {
		t.Errorf("%d records of %d", len(got), len(want))
	}
}

// A buffer file takes only the space that its records need.
func TestFileGrowsOnDemand(t *testing.T) {
	path := filepath.Join(t.TempDir(), FileName(testID))
	r, err := Create(path, 16<<20, Owner{Identity: testID, SubjectPrefix: "logs"})
	testutil.Must(t, err)
	defer func() { _ = r.Remove() }()
	for _, c := range []struct{ records, most int }{{1, 16 << 10}, {4000, 2 << 20}} {
		for range c.records {
			mustAppend(t, r, body(record.Info, 200, "m"))
		}
		var st unix.Stat_t
		testutil.Must(t, unix.Stat(path, &st))
		if got := int(st.Blocks) * 512; got > c.most {
			t.Errorf("%d records more take %d bytes on the disk", c.records, got)
		}
	}
}

func TestQuotaAndSizeLimitMapToErrNoSpace(t *testing.T) {
	for _, errno := range []error{unix.ENOSPC, unix.EDQUOT, unix.EFBIG} {
		if err := explainError(&os.PathError{Op: "write", Err: errno}, "w.ring"); !errors.Is(err, ErrNoSpace) {
			t.Error(err)
		}
	}
}

func TestUnsupportedSyscallErrorHasAdvice(t *testing.T) {
	for _, err := range []error{os.NewSyscallError("flock", unix.ENOSYS), os.NewSyscallError("flock", unix.ENOLCK), os.NewSyscallError("mmap", unix.ENODEV)} {
		if got := explainError(err, "/shared/w.ring"); !errors.Is(got, err) || !strings.Contains(got.Error(), "LOGBRAID_BUFFER_DIR") {
			t.Error(got)
		}
	}
}
