package consumer

import (
	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/query/reader"
)

// ErrInvalidConfig matches, with errors.Is, the error for invalid settings from [Start], [ConfigFromEnv] and
// [Config.Validate]. That error's text lists them, and may call a field by the name of the matching flag of the command
// "logbraid logs". All of logbraid's packages share this value.
//
// [Consumer.Records] yields it if Config.Job names no job of the log.
var ErrInvalidConfig = problem.ErrInvalid

// ErrNoLog matches the error of [Start] or [Consumer.Records] when Config.Dir does not exist or has no JSON log. With
// Config.Follow and without UntilEnd, the consumer waits for the log instead.
var ErrNoLog = reader.ErrNoLog
