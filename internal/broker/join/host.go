package join

import (
	"net"
	"os"
	"strconv"

	"github.com/logbraid/logbraid/internal/base/machine"
)

func hostFileText() string { return machine.LoopbackID() + "\n" }

// MasterIsLocal reports whether the master that issued the current token is on this machine.
func (k KeyStore) MasterIsLocal() bool {
	text, err := os.ReadFile(k.path("host"))
	return err == nil && string(text) == hostFileText()
}

// AdvertisedAddresses returns the addresses at which other machines may reach a server that listens on host. For 0.0.0.0 and :: they
// are the addresses of the interfaces that are up, IPv4 first.
func AdvertisedAddresses(host string, port int) []string {
	withPort := func(host string) string { return net.JoinHostPort(host, strconv.Itoa(port)) }
	if !net.ParseIP(host).IsUnspecified() {
		return []string{withPort(host)}
	}
	var v4, v6 []string
	interfaces, _ := net.Interfaces()
	for _, i := range interfaces {
		addrs, _ := i.Addrs()
		for _, a := range addrs {
			switch ip, ok := a.(*net.IPNet); {
			case !ok || i.Flags&net.FlagUp == 0 || !ip.IP.IsGlobalUnicast():
			case ip.IP.To4() != nil:
				v4 = append(v4, withPort(ip.IP.String()))
			default:
				v6 = append(v6, withPort(ip.IP.String()))
			}
		}
	}
	if all := append(v4, v6...); len(all) > 0 {
		return all[:min(len(all), maxAddresses)]
	}
	return []string{withPort("127.0.0.1")}
}

// maxAddresses keeps the token short on a host with many container networks.
const maxAddresses = 4
