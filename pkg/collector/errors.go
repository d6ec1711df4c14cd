package collector

import (
	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// ErrInvalidConfig matches, with errors.Is, the error for invalid settings from [Start],
// [ConfigFromEnv] and [Config.Validate]. That error's text lists them. All of logbraid's packages share this value.
var ErrInvalidConfig = problem.ErrInvalid

// ErrLocked matches the error of [Start] and [Recover] when another collector or a master has the log directory. That
// error's text names its process.
var ErrLocked = filesystem.ErrLocked

// ErrNoLog matches the error of [Recover] for a directory without a JSON log. Package consumer has the same value.
var ErrNoLog = layout.ErrNoLog
