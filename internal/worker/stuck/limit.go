package stuck

import (
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/codec/units"
)

const (
	// Variable is the setting.
	Variable = "LOGBRAID_STUCK_AFTER"
	// FlagVariable passes the setting's flag on to children, because version 0.5.0 refuses to start with Variable.
	FlagVariable = "_LOGBRAID_TASK_LIMIT"

	// limitFile, in a relay's directory, has the limit that the relay applies. python/logbraid/_stuck.py writes it too.
	limitFile = "stuck-after"
)

// FlagFromEnv returns the limit that a wrapper got as a flag, or 0. A nil environ means the process's own.
func FlagFromEnv(environ []string) (limit time.Duration) {
	if environ == nil {
		environ = os.Environ()
	}
	for _, entry := range environ {
		if value, ok := strings.CutPrefix(entry, FlagVariable+"="); ok {
			limit = parse(value)
		}
	}
	return limit
}

// SetRelayLimit sets the limit of the relay with that directory.
func SetRelayLimit(dir string, limit time.Duration) error {
	return os.WriteFile(filepath.Join(dir, limitFile), []byte(limit.String()), 0o600)
}

// RelayLimit returns the limit of the relay with that directory; 0 if it warns of nothing.
func RelayLimit(dir string) time.Duration {
	text, err := os.ReadFile(filepath.Join(dir, limitFile))
	if err != nil {
		return 0
	}
	return parse(string(text))
}

// parse returns 0 for a bad value. Users' values are validated where they are given.
func parse(text string) time.Duration {
	limit, _ := units.ParseDuration(text)
	return max(0, limit)
}
