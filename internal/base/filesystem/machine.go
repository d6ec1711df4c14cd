package filesystem

import "os"

// A Machine is a running kernel: the scope in which a file lock is certain to work. Containers on one host are the same
// machine. After a reboot, a host is a different machine.
type Machine struct {
	Boot string // the kernel's boot id; empty where the system has none
	Host string // for display; differs between containers
}

// ThisMachine describes the machine that the process runs on.
func ThisMachine() Machine {
	host, _ := os.Hostname()
	return Machine{Boot: bootID(), Host: host}
}

// BootID returns the system's boot id, followed by the file system's [MountSession] or, failing that, the mount id if there is one.
func (OS) BootID(path string) string {
	boot := bootID()
	if boot == "" {
		return ""
	}
	if session := MountSession(path); session != "" {
		return boot + "/" + session
	}
	return boot + mountID(path)
}

// SameBoot implements [FS]. It accepts the mount id even where there is a session, because journals written by versions up
// to 0.3.0 store the mount id on every file system.
func (o OS) SameBoot(path, boot string) bool {
	return bootID() != "" && (boot == o.BootID(path) || boot == bootID()+mountID(path))
}

// Same reports whether m and o are the same machine.
func (m Machine) Same(o Machine) bool {
	if m.Boot != "" || o.Boot != "" {
		return m.Boot == o.Boot
	}
	return m.Host == o.Host
}

// LockProvesDeath reports whether acquiring the lock on the file at path proves that its last owner, which ran on m, is
// gone. That is true on the same machine. It is also true on a file system that only one machine mounts at a time, even
// after a reboot or after the volume has moved to another node. Elsewhere locks may be local to each machine, and only a
// stopped heartbeat is proof. The zero Machine, from an owner that recorded none, counts as this machine.
func (m Machine) LockProvesDeath(path string) bool {
	return m == Machine{} || m.Same(ThisMachine()) || !MayBeShared(path)
}
