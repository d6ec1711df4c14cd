package sender

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/pkg/natsserver"
)

// StateDir is the buffer directory of a worker that needs one and was given none: where a user's programs keep
// what outlives them, by the XDG Base Directory Specification. Each server and prefix has its own, such as
// logs-nats-127.0.0.1-4222, so that records of a dead worker do not get into another log. It may not exist yet.
func StateDir(server natsserver.Config, prefix string) (string, error) {
	base := os.Getenv("XDG_STATE_HOME")
	if !filepath.IsAbs(base) { // as the specification wants it
		home, err := os.UserHomeDir()
		if err != nil {
			return "", fmt.Errorf("find a buffer directory: %w: set LOGBRAID_BUFFER_DIR", err)
		}
		base = filepath.Join(home, ".local", "state")
	}
	system := cmp.Or(prefix, "logs") + "-" + cmp.Or(server.URLFile, natsconn.Redact(server.URL))
	system = regexp.MustCompile(`[^A-Za-z0-9._]+`).ReplaceAllString(system, "-")
	return filepath.Join(base, "logbraid", system[:min(len(system), 200)]), nil
}
