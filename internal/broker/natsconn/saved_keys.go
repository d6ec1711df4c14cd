package natsconn

import (
	"github.com/logbraid/logbraid/internal/base/private"
	"github.com/logbraid/logbraid/internal/base/textfile"
)

// WithSavedKeys reads the key and certificate files of cfg now, for a connection that is made after they may have been deleted.
// The result uses that text in place of each file that was readable.
func WithSavedKeys(cfg Config) Config {
	saved := map[string]string{}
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
	private.Of(&cfg).SavedKeys = &saved
	return cfg
}

// readKeyFile returns the text of a file with a key or a certificate.
func (c config) readKeyFile(path string) (string, error) {
	if saved := private.Of(&c.Config).SavedKeys; saved != nil && (*saved)[path] != "" {
		return (*saved)[path], nil
	}
	return textfile.Read(path)
}
