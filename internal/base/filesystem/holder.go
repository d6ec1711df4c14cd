package filesystem

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/logbraid/logbraid/internal/base/machine"
)

// After a crash, another machine can take the directory over in 10 seconds. Where the server keeps the locks, as NFS
// does by default, it must also wait for the crashed machine's NFS 4 lease to expire or, with NFS 3, for that machine to
// reboot.

// A LockHolder identifies the process that holds a lock file. The file contains a human-readable line, followed by the
// LockHolder as JSON.
type LockHolder struct {
	ID             string          `json:"id"` // unique to each acquisition of the lock
	PID            int             `json:"process"`
	Since          int64           `json:"since"` // in Unix seconds
	Machine        machine.Machine `json:"machine"`
	Device         uint64          `json:"device"` // of the mount: two mounts of one share may not see each other's locks
	OnNetworkFS    bool            `json:"shared"` // see MayBeNetworkFS
	HeartbeatCount uint64          `json:"beat"`
	Released       bool            `json:"released,omitempty"`
}

const (
	holderOffset    = 1 // Windows locks the first byte against reading
	descriptionSize = 100
	holderSize      = 1000 // fixed, so that one write replaces all of it and needs no new space
)

func newHolder(path string) LockHolder {
	dir := filepath.Dir(path)
	info, _ := infoOf(os.Stat(dir)) // opening the lock reports it
	return LockHolder{
		ID: rand.Text(), PID: os.Getpid(), Since: time.Now().Unix(),
		Machine: machine.This(), Device: info.ID.Device, OnNetworkFS: MayBeNetworkFS(dir),
	}
}

func (h LockHolder) String() string {
	if h.ID == "" {
		return "another process"
	}
	return fmt.Sprintf("process %d since %s on host %s", h.PID, time.Unix(h.Since, 0).UTC().Format(time.RFC3339), h.Machine.Host)
}

func (h LockHolder) encode() []byte {
	fields, _ := json.Marshal(h) // only strings and numbers
	return fmt.Appendf(nil, "%-*s\n", holderSize-1, fmt.Sprintf("%-*s\n%s", descriptionSize, h, fields))
}

func readHolder(f io.ReaderAt) (h LockHolder) {
	text := make([]byte, holderSize)
	n, _ := f.ReadAt(text, holderOffset) // the holder may not have written it yet
	_, fields, _ := bytes.Cut(text[:n], []byte{'\n'})
	if json.Unmarshal(fields, &h) != nil {
		return LockHolder{}
	}
	return h
}

// isClaim reports whether h has taken the lock and not released it.
func (h LockHolder) isClaim() bool { return h.ID != "" && !h.Released }

// mayNotSeeLockOf reports whether other may still hold the lock even though h can acquire it, because their file locks are not
// visible to each other.
func (h LockHolder) mayNotSeeLockOf(other LockHolder) bool {
	sameLocks := h.Machine.Same(other.Machine) && h.Device == other.Device
	shared := h.OnNetworkFS || other.OnNetworkFS
	return other.isClaim() && shared && !sameLocks
}

// isRemoteClaim reports whether other may still hold the lock, from another machine than h's. On a local disk,
// that is a sandbox which hides the boot id or has its own.
func (h LockHolder) isRemoteClaim(other LockHolder) bool {
	return other.isClaim() && !h.Machine.Same(other.Machine)
}

// ReadLockHolder returns the current holder of the lock file at path. It changes nothing and needs only read access.
func ReadLockHolder(path string) (h LockHolder, held bool) {
	f, err := os.OpenFile(path, os.O_RDONLY|openFlags, 0)
	if err != nil {
		return LockHolder{}, false
	}
	defer f.Close()
	h = readHolder(f)
	if free, err := PlainLock.Try(f, false); free {
		_ = PlainLock.Unlock(f) // Close releases it anyway
	} else if err == nil {
		return h, true
	}
	info, err := f.Stat()
	return h, err == nil && newHolder(path).mayNotSeeLockOf(h) && time.Since(info.ModTime()).Abs() < leaseTime
}

// OnOtherMachine reports whether the holder is known to run on another machine.
func (h LockHolder) OnOtherMachine() bool { return h.ID != "" && !h.Machine.IsThis() }

// BootID returns the system's boot id, followed by the file system's [MountSessionID] or, failing that, the mount id if there is one.
func (OS) BootID(path string) string {
	boot := machine.BootID()
	if boot == "" {
		return ""
	}
	if session := MountSessionID(path); session != "" {
		return boot + "/" + session
	}
	return boot + mountID(path)
}

// SameBoot implements [FS]. It accepts the mount id even where there is a session, because a stored journal (binary,
// or JSON version 1) may have the mount id on any file system.
func (o OS) SameBoot(path, boot string) bool {
	return machine.BootID() != "" && (boot == o.BootID(path) || boot == machine.BootID()+mountID(path))
}

// IsLockReliable reports whether acquiring the lock on the file at path proves that its last owner, which ran on m, is
// gone. That is true on the same machine. It is also true on a file system that only one machine mounts at a time, even
// after a reboot or after the volume has moved to another node. Elsewhere locks may be local to each machine, and only a
// stopped heartbeat is proof. The zero Machine, from an owner that recorded none, counts as this machine.
func IsLockReliable(path string, m machine.Machine) bool {
	return m == machine.Machine{} || m.IsThis() || !MayBeNetworkFS(path)
}
