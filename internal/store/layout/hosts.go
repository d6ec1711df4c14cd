package layout

import "os"

// MarkSeveralHosts records that a worker of the log in dir has run on another host than its collector.
func MarkSeveralHosts(dir string) error {
	if HasSeveralHosts(dir) {
		return nil
	}
	return os.WriteFile(StatePath(dir, severalHostsFile), nil, 0o600)
}

// HasSeveralHosts reports whether [MarkSeveralHosts] was called for any of the log directories.
func HasSeveralHosts(dirs ...string) bool {
	for _, dir := range dirs {
		if _, err := os.Stat(StatePath(dir, severalHostsFile)); err == nil {
			return true
		}
	}
	return false
}
