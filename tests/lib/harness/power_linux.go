package harness

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// A PowerDisk is an ext4 file system on a loop device that can simulate a power failure: data that was not synced is lost.
type PowerDisk struct {
	t     testing.TB
	image string
	Dir   string
	cuts  int
}

// NewPowerDisk creates and mounts a file system of size bytes. It needs root; see CanCutPower.
func NewPowerDisk(t testing.TB, size int64) *PowerDisk {
	t.Helper()
	d := &PowerDisk{t: t, image: filepath.Join(t.TempDir(), "disk"), Dir: t.TempDir()}
	if err := d.make(size); err != nil {
		t.Fatalf("make a disk: %v", err)
	}
	if err := d.mount(); err != nil {
		t.Fatalf("mount the disk: %v", err)
	}
	t.Cleanup(func() {
		if err := syscall.Unmount(d.Dir, syscall.MNT_DETACH); err != nil {
			t.Errorf("unmount %s: %v", d.Dir, err)
		}
	})
	return d
}

func (d *PowerDisk) make(size int64) error {
	if err := os.WriteFile(d.image, nil, 0o600); err != nil {
		return err
	}
	if err := os.Truncate(d.image, size); err != nil {
		return err
	}
	return command("mkfs.ext4", "-q", "-F", d.image)
}

func (d *PowerDisk) mount() error {
	return command("mount", "-t", "ext4", "-o", "loop", d.image, d.Dir)
}

func command(name string, args ...string) error {
	out, err := exec.Command(name, args...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%s: %w: %s", name, err, strings.TrimSpace(string(out)))
	}
	return nil
}

// The ioctl that shuts ext4 down without flushing its journal; see include/uapi/linux/ext4.h.
const (
	ext4Shutdown          = 0x8004587d // EXT4_IOC_SHUTDOWN
	ext4ShutdownNoJournal = 2          // EXT4_GOING_FLAGS_NOLOGFLUSH
)

// Cut cuts the power: from now on all I/O on the disk fails, and nothing more is written to it.
//
// Send SIGKILL to the disk's writers first, or use CutWhilePaused. An fsync that is in progress during the ext4 shutdown can
// report success for bytes that are dropped. In a real power failure that call never returns.
func (d *PowerDisk) Cut() {
	d.t.Helper()
	if err := d.cut(); err != nil {
		d.t.Fatalf("cut the power of %s: %v", d.Dir, err)
	}
}

// CutWhilePaused cuts the power between two system calls of p, which keeps running.
func (d *PowerDisk) CutWhilePaused(p *Process) {
	d.t.Helper()
	p.Pause()
	d.Cut()
	p.Continue()
}

func (d *PowerDisk) cut() error {
	dir, err := os.Open(d.Dir)
	if err != nil {
		return err
	}
	defer dir.Close()
	return unix.IoctlSetPointerInt(int(dir.Fd()), ext4Shutdown, ext4ShutdownNoJournal)
}

// Restore restores the power and remounts the disk. Every process that had files open on it must be dead. Device numbers can
// change across a reboot, so every other call gives the disk a different one.
func (d *PowerDisk) Restore() {
	d.t.Helper()
	Until(d.t, "the disk to be unmounted", func() bool { return syscall.Unmount(d.Dir, 0) == nil })
	// A mount namespace created in the meantime (for a container or a network namespace) still has the disk mounted. While
	// it is mounted anywhere, a new mount would return the file system that was shut down.
	Until(d.t, "nobody to have the disk mounted", func() bool { return !d.attached() })
	d.cuts++
	if d.cuts%2 == 1 {
		defer d.occupyLoopDevice()()
	}
	if err := d.mount(); err != nil {
		d.t.Fatalf("mount the disk again: %v", err)
	}
}

// occupyLoopDevice attaches a decoy to the first free loop device, which the disk has just released, so that the disk gets
// another.
func (d *PowerDisk) occupyLoopDevice() (release func()) {
	d.t.Helper()
	decoy := filepath.Join(filepath.Dir(d.image), "decoy")
	if err := os.WriteFile(decoy, make([]byte, 4096), 0o600); err != nil {
		d.t.Fatalf("make another disk: %v", err)
	}
	device, err := exec.Command("losetup", "--find", "--show", decoy).Output()
	if err != nil {
		d.t.Fatalf("attach another disk: %v", err)
	}
	return func() {
		if err := command("losetup", "--detach", strings.TrimSpace(string(device))); err != nil {
			d.t.Errorf("detach another disk: %v", err)
		}
	}
}

// attached reports whether the image backs a loop device, which is the case while it is mounted in any mount namespace.
func (d *PowerDisk) attached() bool {
	files, _ := filepath.Glob("/sys/block/loop*/loop/backing_file")
	return slices.ContainsFunc(files, func(file string) bool {
		text, err := os.ReadFile(file) // fails if the device was just detached
		return err == nil && strings.TrimSpace(string(text)) == d.image
	})
}

// CanCutPower returns nil if NewPowerDisk works here, and otherwise the reason.
func CanCutPower() error {
	if os.Getuid() != 0 {
		return fmt.Errorf("cutting the power of a disk needs root")
	}
	if _, err := exec.LookPath("mkfs.ext4"); err != nil {
		return fmt.Errorf("cutting the power of a disk: %w", err)
	}
	dir, err := os.MkdirTemp("", "power-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	d := &PowerDisk{image: filepath.Join(dir, "disk"), Dir: filepath.Join(dir, "mounted")}
	if err := os.Mkdir(d.Dir, 0o700); err != nil {
		return err
	}
	if err := d.make(8 << 20); err != nil {
		return fmt.Errorf("cutting the power of a disk: %w", err)
	}
	if err := d.mount(); err != nil { // no loop devices in many containers
		return fmt.Errorf("cutting the power of a disk: %w", err)
	}
	cut := d.cut()
	if err := syscall.Unmount(d.Dir, 0); err != nil {
		return err
	}
	if cut != nil {
		return fmt.Errorf("cutting the power of a disk: %w", cut)
	}
	return nil
}
