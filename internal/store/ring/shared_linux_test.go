package ring

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/logbraid/logbraid/pkg/record"
)

// Two mounts of bindfs share files and not locks, as two machines may.
func TestLeaseProtectsFileWithPerMountLocks(t *testing.T) {
	shared := t.TempDir()
	mount := func() string {
		dir := t.TempDir()
		if err := exec.Command("bindfs", "-o", "attr_timeout=0,entry_timeout=0", shared, dir).Run(); err != nil {
			t.Skip("needs bindfs:", err)
		}
		t.Cleanup(func() { _ = unix.Unmount(dir, unix.MNT_DETACH) })
		return dir
	}
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	r, elsewhere := createIn(t, mount()), filepath.Join(mount(), FileName(testID))
	defer func() { _ = r.Close() }()
	b := body(record.Info, 200, "m")
	want := line(b, mustAppend(t, r, b))
	if _, _, err := OpenLeftover(elsewhere); !errors.Is(err, ErrLeased) {
		t.Fatalf("a living owner's file: %v", err)
	}
	if err := os.Remove(elsewhere); err != nil { // as a drainer without lease support does
		t.Fatal(err)
	}
	for _, due := range []bool{true, false} {
		if restored, err := r.Maintain(); restored != due || err != nil {
			t.Fatalf("restored %v, %v", restored, err)
		}
	}
	want = append(want, line(b, mustAppend(t, r, b))...)
	if got := releaseBatches(t, reopen(t, r), 10); !bytes.Equal(got, want) {
		t.Errorf("the file holds %q", got)
	}
}
