package machine

import (
	"cmp"
	"os"
)

// A Site is a machine with the Linux namespaces of one process; each is empty if unknown. Namespaces are unique only within
// a kernel, so compare the machines first.
type Site struct {
	Machine
	Mounts  string
	Network string
}

// ThisSite describes where the process runs.
func ThisSite() Site {
	return Site{Machine: This(), Mounts: namespace("mnt"), Network: namespace("net")}
}

// SameMounts reports whether a path names the same file at s and o. If a namespace is unknown, it compares host names.
func (s Site) SameMounts(o Site) bool { return cmp.Or(s.Mounts, s.Host) == cmp.Or(o.Mounts, o.Host) }

// SameNetwork reports whether s and o have the same network namespace, or neither has one.
func (s Site) SameNetwork(o Site) bool { return s.Network == o.Network }

// LoopbackID returns an id that is the same for processes that share a loopback interface. Outside Linux it is the host name.
func LoopbackID() string {
	boot, network := BootID(), namespace("net")
	if boot == "" || network == "" {
		return HostName()
	}
	return boot + " " + network
}

func namespace(kind string) string {
	id, _ := os.Readlink("/proc/self/ns/" + kind)
	return id
}
