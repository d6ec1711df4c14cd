package filesystem

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"
)

var (
	// ErrLocked is returned when another process, or another part of this one, holds the lock. The error text names the
	// holder.
	ErrLocked = errors.New("the log directory is locked")
	// ErrLockedElsewhere is ErrLocked, which it wraps, for a holder on another machine. Jobs cannot share its directory.
	ErrLockedElsewhere = fmt.Errorf("%w", ErrLocked)
	// ErrTakenOver is returned by Lock.Check when another machine has taken over the lock.
	ErrTakenOver = errors.New("the log directory was taken over")
)

// A Lock is an acquired lock.
type Lock interface {
	// Check returns ErrTakenOver once another process holds the lock. It does I/O only when a heartbeat is overdue.
	Check() error
	Close() error
}

// On a network file system, locks may be local to each machine, so that two machines can both acquire the same one. The
// holder therefore also writes a heartbeat into the lock file. Another machine polls the file for changes, so no clocks are
// compared.
//
// Locks are local on NFS with nolock or local_lock, on Lustre with localflock, and on many FUSE mounts. The lease needs
// a file system on which opening a file shows what another machine has synced. A holder that was only frozen may finish
// one commit after a takeover; it then stops writing, and is unhealthy until it is restarted. Where the server keeps
// the locks, a killed holder frees the lock at once, and a frozen one keeps it.
const (
	heartbeatInterval = time.Second
	leaseTime         = 10 * time.Second // another machine takes over after this long without a heartbeat
	// claimConfirmDelay is how long two machines that start at once get to see each other's claim.
	claimConfirmDelay = 250 * time.Millisecond
)

// Lock acquires the lock file at path and writes the holder into it. path is two levels below the directory that it guards.
//
// The lock belongs to the open file, not to the process: a second caller in the same process is refused too, and a child
// does not inherit it. The kernel releases it when the holder dies for any reason. If the holder was on another machine,
// Lock waits for its lease to expire.
func (OS) Lock(path string) (Lock, error) { return acquireLock(path, newHolder(path), PlainLock.Try) }

// fileLock reads and writes through the descriptor that is locked: SMB refuses any other.
type fileLock struct {
	path string

	mu          sync.Mutex
	file        *os.File // nil after Close
	self        LockHolder
	confirmedAt time.Time // when the file was last confirmed to name this holder
	takeoverErr error
	timer       *time.Timer
}

type tryLockFunc func(f *os.File, exclusive bool) (bool, error)

func acquireLock(path string, self LockHolder, try tryLockFunc) (Lock, error) {
	f, err := OpenFile(path, os.O_CREATE|os.O_RDWR|openFlags, 0o640)
	if err != nil {
		return nil, fmt.Errorf("lock %s: %w", path, err)
	}
	l := &fileLock{path: path, file: f, self: self}
	ok, err := l.lockFile(try)
	switch {
	case isLockUnsupported(err):
		err = fmt.Errorf("lock %s: %w; its file system has no working file locks: put the log directory (LOGBRAID_DIR) "+
			"on a local disk, or mount it with locks (NFS: run the lock daemon or use local_lock=flock; Lustre: flock or localflock)",
			path, err)
	case err != nil:
		err = fmt.Errorf("lock %s: %w", path, err)
	case !ok:
		err = l.lockedError(l.read())
	default:
		err = l.claim()
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.timer = time.AfterFunc(heartbeatInterval, l.heartbeat)
	return l, nil
}

// lockFile takes the system's lock on the file, and reports false if another process has it.
func (l *fileLock) lockFile(try tryLockFunc) (ok bool, err error) {
	ok, err = try(l.file, true)
	for tries := 0; !ok && err == nil && tries < 5; tries++ {
		time.Sleep(10 * time.Millisecond) // ReadLockHolder takes the lock briefly
		ok, err = try(l.file, true)
	}
	if ok || err != nil {
		return ok, err
	}
	// While a successor waits in claim, it has the lock and the file still names the dead holder. The next write shows
	// which process is alive.
	named := l.read()
	end := time.Now().Add(leaseTime + 2*heartbeatInterval)
	for l.self.isRemoteClaim(named) && l.read() == named && time.Now().Before(end) {
		time.Sleep(heartbeatInterval / 10)
		if ok, err := try(l.file, true); ok || err != nil {
			return ok, err
		}
	}
	return false, nil
}

func (l *fileLock) lockedError(h LockHolder) error {
	if l.self.isRemoteClaim(h) {
		return l.holderError(ErrLockedElsewhere, h)
	}
	return l.holderError(ErrLocked, h)
}

func (l *fileLock) holderError(err error, h LockHolder) error {
	return fmt.Errorf("%w by %s: %s", err, h, filepath.Dir(filepath.Dir(l.path)))
}

// claim writes l.self into the file, once the previous holder is known to be gone.
func (l *fileLock) claim() error {
	last := l.read()
	for end := time.Now().Add(leaseTime); l.self.mayNotSeeLockOf(last) && time.Now().Before(end); {
		time.Sleep(heartbeatInterval / 10)
		current := l.read()
		if current.ID != "" && current != last && !current.Released {
			return l.lockedError(current)
		}
		last = current
	}
	if err := l.write(); err != nil {
		return fmt.Errorf("write holder of lock %s: %w", l.path, err)
	}
	if l.self.OnNetworkFS {
		time.Sleep(claimConfirmDelay)
		if current := l.read(); current.ID != "" && current.ID != l.self.ID {
			return l.lockedError(current)
		}
	}
	l.confirmedAt = time.Now().Round(0)
	return nil
}

// read returns the holder that the file currently names.
func (l *fileLock) read() LockHolder {
	if l.self.OnNetworkFS { // opening a file makes NFS and FUSE invalidate their cache of it
		if f, err := os.OpenFile(l.path, os.O_RDONLY|openFlags, 0); err == nil {
			f.Close()
		}
	}
	return readHolder(l.file)
}

func (l *fileLock) write() error {
	_, err := l.file.WriteAt(l.self.encode(), holderOffset)
	if err == nil && l.self.OnNetworkFS {
		err = l.file.Sync()
	}
	return err
}

func (l *fileLock) heartbeat() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.renewLocked() {
		l.timer.Reset(heartbeatInterval)
	}
}

// renewLocked writes a heartbeat, and reports whether the lock is still ours.
func (l *fileLock) renewLocked() bool {
	if l.file == nil || l.takeoverErr != nil {
		return false
	}
	began := time.Now().Round(0) // wall clock, which also counts time that the machine was suspended
	if current := l.read(); current.ID != "" && current.ID != l.self.ID {
		l.takeoverErr = l.holderError(ErrTakenOver, current)
		return false
	}
	l.self.HeartbeatCount++
	if l.write() == nil { // a failing disk is left for the log writer to detect
		l.confirmedAt = began
	}
	return true
}

func (l *fileLock) Check() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if time.Since(l.confirmedAt).Abs() > leaseTime/2 {
		l.renewLocked() // the process was stopped, perhaps for longer than its lease
	}
	return l.takeoverErr
}

// Close marks the lock as released in the file, so that the next machine need not wait for the lease to expire.
func (l *fileLock) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.file == nil {
		return nil
	}
	l.timer.Stop()
	l.self.Released = true
	l.renewLocked()
	f := l.file
	l.file = nil
	return errors.Join(PlainLock.Unlock(f), f.Close())
}
