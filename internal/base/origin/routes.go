package origin

import (
	"os"
	"strings"
)

// isOffline reports whether this network namespace is known to have no route beyond loopback. Interfaces would not tell,
// because the kernel may put unused tunnel devices into every namespace.
func isOffline() bool {
	ipv4, err := os.ReadFile("/proc/self/net/route")
	if err != nil {
		return false
	}
	for line := range strings.Lines(string(ipv4)) {
		if device, _, _ := strings.Cut(line, "\t"); device != "Iface" && device != "lo" {
			return false
		}
	}
	ipv6, _ := os.ReadFile("/proc/self/net/ipv6_route") // missing without IPv6
	for line := range strings.Lines(string(ipv6)) {
		if !strings.HasSuffix(line, " lo\n") {
			return false
		}
	}
	return true
}
