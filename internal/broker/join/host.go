package join

import (
	"fmt"
	"net"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
)

// hostID is the same for processes that share a loopback interface. Outside Linux the host's name has to do.
func hostID() string {
	boot, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	network, _ := os.Readlink("/proc/self/ns/net")
	if len(boot) > 0 && network != "" {
		return strings.TrimSpace(string(boot)) + " " + network + "\n"
	}
	name, _ := os.Hostname()
	return name + "\n"
}

// Local reports whether the master that issued the current token is on this machine.
func (k Keys) Local() bool {
	text, err := os.ReadFile(k.path("host"))
	return err == nil && string(text) == hostID()
}

// Addresses are those under which other machines may reach a server that listens on host. For 0.0.0.0 and :: they are the
// addresses of the interfaces that are up, IPv4 first.
func Addresses(host string, port int) []string {
	at := func(host string) string { return net.JoinHostPort(host, strconv.Itoa(port)) }
	if !net.ParseIP(host).IsUnspecified() {
		return []string{at(host)}
	}
	var v4, v6 []string
	interfaces, _ := net.Interfaces()
	for _, i := range interfaces {
		addrs, _ := i.Addrs()
		for _, a := range addrs {
			switch ip, ok := a.(*net.IPNet); {
			case !ok || i.Flags&net.FlagUp == 0 || !ip.IP.IsGlobalUnicast():
			case ip.IP.To4() != nil:
				v4 = append(v4, at(ip.IP.String()))
			default:
				v6 = append(v6, at(ip.IP.String()))
			}
		}
	}
	if all := append(v4, v6...); len(all) > 0 {
		return all[:min(len(all), mostAddresses)]
	}
	return []string{at("127.0.0.1")}
}

// mostAddresses keeps the token of a host with many container networks short.
const mostAddresses = 4

// BufferDir makes the directory in which the workers of this machine buffer for the token's master and app. Fingerprint
// and secret are no part of its name, so a corrected token finds what a refused one has left. The machine is, because
// home directories are often shared. Without a writable home it is below the directory for temporary files.
func (t Token) BufferDir() (string, error) {
	host, _ := os.Hostname()
	name := strings.Join([]string{"join", t.Addresses[0], host, t.App}, "-")
	dir, err := StateDir(name)
	if err == nil {
		return dir, nil
	}
	base := filepath.Join(os.TempDir(), "logbraid-"+strconv.Itoa(os.Getuid()))
	_ = os.Mkdir(base, 0o700)
	// Another user may have made it. With this mode only its owner gets in, and root, who does not come here.
	if st, missing := os.Lstat(base); missing != nil || !st.IsDir() || st.Mode().Perm() != 0o700 || os.Geteuid() == 0 {
		return "", err
	}
	return makeDir(base, name)
}

// BuffersPrefix begins the name of the directory in which a master keeps buffers outside its log directory.
const BuffersPrefix = "logbraid-buffer-"

// MastersBuffers reports whether dir is the buffer directory of the master with this state directory, not one that a
// user has chosen for a worker. Neither need exist on this machine.
func MastersBuffers(state, dir string) bool {
	return filepath.Dir(dir) == state || strings.HasPrefix(filepath.Base(dir), BuffersPrefix)
}

// StateDir makes a directory for buffers where a user's programs keep what outlives them, by the XDG Base Directory
// Specification. name says which log they are for, so that the records of a dead worker do not get into another.
func StateDir(name string) (string, error) {
	base := os.Getenv("XDG_STATE_HOME")
	if !filepath.IsAbs(base) { // as the specification wants it
		home, err := os.UserHomeDir()
		if err != nil {
			u, unknown := user.Current() // services and "env -i" have no $HOME
			if unknown != nil || !filepath.IsAbs(u.HomeDir) {
				return "", fmt.Errorf("find buffer directory: %w", err)
			}
			home = u.HomeDir
		}
		base = filepath.Join(home, ".local", "state")
	}
	return makeDir(filepath.Join(base, "logbraid"), name)
}

func makeDir(base, name string) (string, error) {
	name = lazyregexp.New(`[^A-Za-z0-9._]+`).ReplaceAllString(name, "-")
	dir := filepath.Join(base, name[:min(len(name), 200)])
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", fmt.Errorf("create buffer directory: %w", err)
	}
	return dir, nil
}
