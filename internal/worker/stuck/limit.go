package stuck

import (
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/codec/units"
)

const (
	// Variable is the environment variable that sets the limit.
	Variable = "LOGBRAID_STUCK_AFTER"
	// FlagVariable passes the flag's value to children, because version 0.5.0 refuses to start if Variable is set.
	FlagVariable = "_LOGBRAID_TASK_LIMIT"

	// limitFile, in a relay's directory, holds the limit that the relay applies. python/logbraid/_stuck.py writes it too.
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

// RelayLimit returns the limit of the relay with that directory, or 0 if it has none.
func RelayLimit(dir string) time.Duration {
	text, err := os.ReadFile(filepath.Join(dir, limitFile))
	if err != nil {
		return 0
	}
	return parse(string(text))
}

// parse returns 0 for an invalid value. Values from users are validated where they are read.
func parse(text string) time.Duration {
	limit, _ := units.ParseDuration(text)
	return max(0, limit)
}
