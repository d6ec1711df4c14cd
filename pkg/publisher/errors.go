package publisher

import "github.com/logbraid/logbraid/internal/base/problem"

// ErrInvalidConfig matches, with errors.Is, the error for invalid settings from [New], [FromEnv],
// [ConfigFromEnv] and [Config.Validate]. That error's text lists them. All of logbraid's packages share this value.
var ErrInvalidConfig = problem.ErrInvalid
