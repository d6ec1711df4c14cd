//go:build unix

package filesystem

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/base/machine"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// lockFrom takes a lock as if from a machine whose file locks are not visible to other machines.
func lockFrom(host, path string, shared bool) (*fileLock, error) {
	me := newHolder(path)
	me.Machine, me.OnNetworkFS = machine.Machine{Boot: "boot of " + host, Host: host}, shared
	l, err := acquireLock(path, me, func(*os.File, bool) (bool, error) { return true, nil })
	taken, _ := l.(*fileLock)
	return taken, err
}

func TestLockRespectsLeaseOfAnotherMachine(t *testing.T) {
	lives, stops, closes := func(*fileLock) {}, func(l *fileLock) { l.timer.Stop() }, func(l *fileLock) { l.Close() }
	for _, c := range []struct {
		name, second   string
		shared         [2]bool
		first          func(*fileLock)
		refused, waits bool
	}{
		{"it lives", "b", [2]bool{true, true}, lives, true, false},
		{"it lives on the file server", "b", [2]bool{false, true}, lives, true, false},
		{"it lives, seen from the file server", "b", [2]bool{true, false}, lives, true, false},
		{"it died", "b", [2]bool{true, true}, stops, false, true},
		{"it closed", "b", [2]bool{true, true}, closes, false, false},
		{"it died on this machine", "a", [2]bool{true, true}, stops, false, false},
		{"a reboot, or a volume that moved", "b", [2]bool{}, stops, false, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				path := filepath.Join(t.TempDir(), "lock")
				first, err := lockFrom("a", path, c.shared[0])
				testutil.Must(t, err)
				defer first.Close()
				c.first(first)
				began := time.Now()
				second, err := lockFrom(c.second, path, c.shared[1])
				if waited := time.Since(began); (err != nil) != c.refused || (waited >= leaseTime) != c.waits {
					t.Fatalf("%v after %v", err, waited)
				}
				if c.refused {
					if !errors.Is(err, ErrLocked) || !strings.Contains(err.Error(), "on host a") || first.Check() != nil {
						t.Error(err, first.Check())
					}
					return
				}
				defer second.Close()
				// A holder that was only paused detects its successor before writing, and does not disturb the new lock.
				if err := first.Check(); c.waits && (!errors.Is(err, ErrTakenOver) || !strings.Contains(err.Error(), "on host b")) {
					t.Error(err)
				}
				first.Close()
				if time.Sleep(leaseTime); second.Check() != nil {
					t.Error(second.Check())
				}
			})
		})
	}
}

func TestLockExplainsUnsupportedFileSystem(t *testing.T) {
	for _, cause := range []error{syscall.ENOSYS, syscall.ENOLCK, syscall.EOPNOTSUPP} {
		path := filepath.Join(t.TempDir(), "lock")
		_, err := acquireLock(path, newHolder(path), func(*os.File, bool) (bool, error) { return false, cause })
		if !errors.Is(err, cause) || !strings.Contains(err.Error(), "(LOGBRAID_DIR) on a local disk") {
			t.Error(err)
		}
	}
}

// On SMB a locked file can only be used through the descriptor that has the lock. The test simulates that by renaming the
// file.
func TestLockUsesOneDescriptor(t *testing.T) {
	path := filepath.Join(t.TempDir(), "lock")
	l, err := acquireLock(path, newHolder(path), func(f *os.File, exclusive bool) (bool, error) {
		ok, err := tryLock(f, exclusive)
		return ok, errors.Join(err, os.Rename(path, path+".hidden"))
	})
	testutil.Must(t, err)
	if h, held := ReadLockHolder(path + ".hidden"); !held || h.PID != os.Getpid() {
		t.Error(h, held)
	}
	l.Close()
	if h, held := ReadLockHolder(path + ".hidden"); held {
		t.Error("still held by", h)
	}
}
