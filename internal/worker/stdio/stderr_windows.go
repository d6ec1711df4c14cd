package stdio

import (
	"os"

	"github.com/logbraid/logbraid/internal/base/platform"
)

// StderrID returns the name by which a supervisor's variables refer to standard error, or "".
func StderrID() string { return platform.PipeIdentity(os.Stderr) }
