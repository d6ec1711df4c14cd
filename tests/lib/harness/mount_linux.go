package harness

import (
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"
)

// A Tmpfs is a small in-memory file system for disk-full tests.
type Tmpfs struct {
	t   testing.TB
	Dir string
}

// MountTmpfs mounts a tmpfs of size bytes. It needs root.
func MountTmpfs(t testing.TB, size int) *Tmpfs {
	t.Helper()
	return MountTmpfsAt(t, t.TempDir(), size)
}

// MountTmpfsAt is MountTmpfs on an existing directory.
func MountTmpfsAt(t testing.TB, dir string, size int) *Tmpfs {
	t.Helper()
	fs := &Tmpfs{t: t, Dir: dir}
	if err := syscall.Mount("tmpfs", fs.Dir, "tmpfs", 0, fmt.Sprintf("size=%d", size)); err != nil {
		t.Fatalf("mount tmpfs: %v", err)
	}
	t.Cleanup(func() {
		if err := syscall.Unmount(fs.Dir, syscall.MNT_DETACH); err != nil {
			t.Errorf("unmount %s: %v", fs.Dir, err)
		}
	})
	return fs
}

// Resize changes the size of the file system.
func (fs *Tmpfs) Resize(size int) {
	fs.t.Helper()
	fs.remount(0, fmt.Sprintf("size=%d", size))
}

// ReadOnly remounts the file system read-only or writable.
func (fs *Tmpfs) ReadOnly(readOnly bool) {
	fs.t.Helper()
	if readOnly {
		fs.remount(syscall.MS_RDONLY, "")
	} else {
		fs.remount(0, "")
	}
}

func (fs *Tmpfs) remount(flags uintptr, options string) {
	fs.t.Helper()
	if err := syscall.Mount("tmpfs", fs.Dir, "tmpfs", syscall.MS_REMOUNT|flags, options); err != nil {
		fs.t.Fatalf("remount %s: %v", fs.Dir, err)
	}
}

// MountBtrfs mounts a small btrfs until the test ends, and returns its directory. It skips the test if that is not possible.
func MountBtrfs(t testing.TB) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "b") // short enough for a socket's address
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = syscall.Unmount(dir, syscall.MNT_DETACH), os.Remove(dir) })
	mount := exec.Command("sh", "-c", `truncate -s 120M "$1" && mkfs.btrfs -q "$1" && mount -o loop "$1" "$2"`, "sh", t.TempDir()+"/image", dir)
	if out, err := mount.CombinedOutput(); err != nil {
		t.Skipf("no btrfs here: %v: %s", err, out)
	}
	return dir
}

// CanMount returns nil if MountTmpfs works here, and otherwise the reason.
func CanMount() error {
	if os.Getuid() != 0 {
		return fmt.Errorf("mounting a file system needs root")
	}
	// In a container, even root may lack the permission.
	dir, err := os.MkdirTemp("", "mount-")
	if err != nil {
		return err
	}
	defer os.Remove(dir)
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=65536"); err != nil {
		return fmt.Errorf("mounting a file system: %w", err)
	}
	return syscall.Unmount(dir, 0)
}
