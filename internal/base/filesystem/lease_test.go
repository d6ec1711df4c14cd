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
	return lockWith(host, path, shared, func(*os.File, bool) (bool, error) { return true, nil })
}

func lockWith(host, path string, shared bool, try tryLockFunc) (*fileLock, error) {
	me := newHolder(path)
	me.Machine, me.OnNetworkFS = machine.Machine{Boot: "boot of " + host, Host: host}, shared
	l, err := acquireLock(path, me, try)
	taken, _ := l.(*fileLock)
	return taken, err
}

func TestLockRespectsLeaseOfAnotherMachine(t *testing.T) {
	lives, stops, closes := func(*fileLock) {}, func(l *fileLock) { l.timer.Stop() }, func(l *fileLock) { l.Close() }
	closesSoon := func(l *fileLock) { time.AfterFunc(heartbeatInterval/4, func() { l.Close() }) }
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
		{"it closes meanwhile", "b", [2]bool{true, true}, closesSoon, false, false},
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
					if !errors.Is(err, ErrLockedElsewhere) || !strings.Contains(err.Error(), "on host a") || first.Check() != nil {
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

// With locks that all machines see, as on NFS, a process on host b finds the lock taken and host a in the file.
func TestRefusalNamesTheProcessThatHasTheLock(t *testing.T) {
	for _, c := range []struct {
		name         string
		frozen, dead bool // the holder on host a; another process on host b is taking over from a dead one
		localDisk    bool // a sandbox may hide the boot id, or have its own
		wantHost     string
	}{
		{name: "alive", wantHost: "a"},
		{name: "alive on a local disk", localDisk: true, wantHost: "a"},
		{name: "frozen", frozen: true, wantHost: "a"},
		{name: "dead", frozen: true, dead: true, wantHost: "b"},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				path := filepath.Join(t.TempDir(), "lock")
				first := testutil.Value(lockWith("a", path, !c.localDisk, PlainLock.Try))
				defer first.Close()
				if c.frozen {
					first.timer.Stop()
				}
				if c.dead {
					testutil.Must(t, PlainLock.Unlock(first.file))
					successor := make(chan *fileLock, 1)
					go func() { successor <- testutil.Value(lockWith("b", path, true, PlainLock.Try)) }()
					defer func() { (<-successor).Close() }()
					synctest.Wait()
				}
				began := time.Now()
				_, err := lockWith("b", path, !c.localDisk, PlainLock.Try)
				if !errors.Is(err, ErrLocked) || !strings.Contains(err.Error(), "on host "+c.wantHost) {
					t.Errorf("got %v, want ErrLocked by host %s", err, c.wantHost)
				}
				if got, want := errors.Is(err, ErrLockedElsewhere), c.wantHost == "a"; got != want {
					t.Errorf("ErrLockedElsewhere: got %v, want %v", got, want)
				}
				if waited := time.Since(began); !c.frozen && waited > 2*heartbeatInterval {
					t.Errorf("refused after %v, want that at the next heartbeat", waited)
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
		ok, err := PlainLock.Try(f, exclusive)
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
