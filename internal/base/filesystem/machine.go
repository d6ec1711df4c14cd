package filesystem

import "os"

// A Machine is a running kernel: the scope in which a file lock is certain to work. Containers on one host are one
// machine; a host is another one after a reboot.
type Machine struct {
	Boot string // the kernel's boot id; empty where the system has none
	Host string // for people; each container has its own
}

// ThisMachine describes the machine that the process runs on.
func ThisMachine() Machine {
	host, _ := os.Hostname()
	return Machine{Boot: bootID(), Host: host}
}

// Boot is the system's boot id with the session of the file system or else, where the system has one, the id of the mount.
func (OS) Boot(path string) string {
	boot := bootID()
	if boot == "" {
		return ""
	}
	if session := Session(path); session != "" {
		return boot + "/" + session
	}
	return boot + mountID(path)
}

// SameBoot takes the id of the mount also where there is a session: journals up to 0.3.0 hold it on every file system.
func (o OS) SameBoot(path, boot string) bool {
	return bootID() != "" && (boot == o.Boot(path) || boot == bootID()+mountID(path))
}

// Same reports whether two descriptions are of one machine.
func (m Machine) Same(o Machine) bool {
	if m.Boot != "" || o.Boot != "" {
		return m.Boot == o.Boot
	}
	return m.Host == o.Host
}

// LockProvesDeath reports whether getting the lock of the file at path proves that its last owner, who ran on m, is gone.
// It does on the same machine, and on a file system that one machine mounts at a time, so also after a reboot or after a
// volume has moved to another node. Elsewhere locks may be local to each machine: only a heartbeat that has stopped proves it.
// The zero Machine, of an owner who noted none, counts as this one.
func (m Machine) LockProvesDeath(path string) bool {
	return m == Machine{} || m.Same(ThisMachine()) || !MayBeShared(path)
}
