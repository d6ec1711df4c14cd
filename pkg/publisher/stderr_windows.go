package publisher

import (
	"os"
	"slices"

	"github.com/logbraid/logbraid/internal/base/platform"
)

// stderrIsLogged reports whether standard error is still the pipe that a supervisor reads into the log.
func stderrIsLogged(environ []string) bool {
	if wrapperIsOnOtherMachine(environ) {
		return false
	}
	if environ == nil {
		environ = os.Environ()
	}
	pipe := stderrID()
	return pipe != "" && slices.Contains(environ, "_LOGBRAID_STDERR="+pipe)
}

// stderrID returns the name by which a supervisor's variables refer to standard error, or "".
func stderrID() string { return platform.PipeIdentity(os.Stderr) }
