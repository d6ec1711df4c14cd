package natsconn

import (
	"sync/atomic"

	"github.com/logbraid/logbraid/internal/base/textfile"
)

// SavedKeys holds the text of key and certificate files, by path. It is for a process that connects after they may have been deleted.
type SavedKeys map[string]string

// SaveKeys reads the files of cfg that have no setting for their content. It omits those that are unreadable.
func SaveKeys(cfg Config) SavedKeys {
	saved := SavedKeys{}
	for _, c := range []Config{cfg, WithAbsolutePaths(cfg)} { // validation uses the first form, and a connection the second
		for _, path := range []string{c.Creds, c.NKey, c.Cert, c.Key, c.CA} {
			if path == "" || saved[path] != "" {
				continue
			}
			if text, err := textfile.Read(path); err == nil {
				saved[path] = text
			}
		}
	}
	return saved
}

var keysInUse atomic.Pointer[SavedKeys]

// UseKeys makes all connections of this process read saved in place of the files. With nil, they read the files again.
func UseKeys(saved SavedKeys) { keysInUse.Store(&saved) }

// readKeyFile returns the text of a file with a key or a certificate.
func readKeyFile(path string) (string, error) {
	if saved := keysInUse.Load(); saved != nil {
		if text, ok := (*saved)[path]; ok {
			return text, nil
		}
	}
	return textfile.Read(path)
}
