// Package machine describes where a process runs, and compares that with what another process has recorded. A [Machine]
// decides whether file locks are shared, a [Site] whether paths are, and [LoopbackID] whether 127.0.0.1 is.
//
// Every call asks the system, because the host name and the namespaces can change while a process runs. The values are
// stored in files and variables that other releases read, so their form must not change.
package machine

import (
	"cmp"
	"os"
)

// A Machine is a running kernel: the scope in which a file lock is certain to work. Containers on one host are the same
// machine. After a reboot, a host is a different machine. Lock files store it as JSON.
type Machine struct {
	Boot string // see BootID
	Host string // see HostName; differs between containers
}

// This describes the machine that the process runs on.
func This() Machine { return Machine{Boot: BootID(), Host: HostName()} }

// BootID returns the kernel's boot id, or "" where the system has none.
func BootID() string { return bootID() }

// HostName returns the name of this host, or "" if it is unknown.
func HostName() string {
	name, _ := os.Hostname()
	return name
}

// WorkerName returns the name of a worker on this host: the configured one, or else the default.
func WorkerName(configured string) string { return cmp.Or(configured, HostName(), "localhost") }

// ID identifies m by its boot id or, without one, by its host name.
func (m Machine) ID() string { return cmp.Or(m.Boot, m.Host) }

// Same reports whether m and o are the same machine. Host names count only if neither has a boot id.
func (m Machine) Same(o Machine) bool {
	if m.Boot != "" || o.Boot != "" {
		return m.Boot == o.Boot
	}
	return m.Host == o.Host
}

// IsThis reports whether the process runs on m.
func (m Machine) IsThis() bool { return m.Same(This()) }

// KnownToDiffer reports whether m and o are certainly two machines, which needs both boot ids.
func (m Machine) KnownToDiffer(o Machine) bool {
	return m.Boot != "" && o.Boot != "" && m.Boot != o.Boot
}
