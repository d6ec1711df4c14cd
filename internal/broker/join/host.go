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

// hostID returns an id that is the same for processes that share a loopback interface. Outside Linux it falls back to the
// host name.
func hostID() string {
	boot, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	network, _ := os.Readlink("/proc/self/ns/net")
	if len(boot) > 0 && network != "" {
		return strings.TrimSpace(string(boot)) + " " + network + "\n"
	}
	name, _ := os.Hostname()
	return name + "\n"
}

// MasterIsLocal reports whether the master that issued the current token is on this machine.
func (k KeyStore) MasterIsLocal() bool {
	text, err := os.ReadFile(k.path("host"))
	return err == nil && string(text) == hostID()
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

// MakeBufferDir creates the directory in which this machine's workers buffer records for the token's master and app. Its name
// omits the fingerprint and secret, so a corrected token finds the buffers left under a refused one. It includes the host
// name, because home directories are often shared. Without a writable home, the directory is below os.TempDir.
func (t Token) MakeBufferDir() (string, error) {
	host, _ := os.Hostname()
	name := strings.Join([]string{"join", t.Addresses[0], host, t.App}, "-")
	dir, err := MakeUserBufferDir(name)
	if err == nil {
		return dir, nil
	}
	base := filepath.Join(os.TempDir(), "logbraid-"+strconv.Itoa(os.Getuid()))
	_ = os.Mkdir(base, 0o700)
	// Another user may have created it. With mode 0700 only its owner and root can enter it, so root must not use it.
	st, statErr := os.Lstat(base)
	private := statErr == nil && st.IsDir() && st.Mode().Perm() == 0o700
	if !private || os.Geteuid() == 0 {
		return "", err
	}
	return makeDir(base, name)
}

// BufferDirPrefix is the name prefix of the directory in which a master keeps buffers outside its log directory.
const BufferDirPrefix = "logbraid-buffer-"

// IsMasterBufferDir reports whether dir is the buffer directory of the master with this state directory, rather than one that a
// user has chosen for a worker. Neither directory needs to exist on this machine.
func IsMasterBufferDir(state, dir string) bool {
	return filepath.Dir(dir) == state || strings.HasPrefix(filepath.Base(dir), BufferDirPrefix)
}

// MakeUserBufferDir creates a buffer directory below the user's state directory, as defined by the XDG Base Directory Specification.
// name identifies the log, so that a dead worker's records are not delivered to another log.
func MakeUserBufferDir(name string) (string, error) {
	base := os.Getenv("XDG_STATE_HOME")
	if !filepath.IsAbs(base) { // the specification says to ignore a relative path
		home, err := os.UserHomeDir()
		if err != nil {
			u, userErr := user.Current() // services and "env -i" have no $HOME
			if userErr != nil || !filepath.IsAbs(u.HomeDir) {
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
