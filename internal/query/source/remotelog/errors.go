package remotelog

import (
	"errors"

	"github.com/logbraid/logbraid/internal/query/remote"
	"github.com/logbraid/logbraid/internal/query/source"
)

// The codes of the errors that callers distinguish.
const (
	codeNoLog = "no-log"
	codeNoJob = "no-job"
	codeStop  = "stop"
)

func encodeError(err error) error {
	if errors.Is(err, remote.ErrUnavailable) {
		return err
	}
	for code, sentinel := range map[string]error{codeNoLog: source.ErrNoLog, codeNoJob: source.ErrNoJob, codeStop: source.ErrStop} {
		if errors.Is(err, sentinel) {
			return &remote.Error{Message: err.Error(), Code: code}
		}
	}
	return err
}

// decodeError reverses encodeError.
func decodeError(err error, job string) error {
	if failure, ok := errors.AsType[*remote.Error](err); ok {
		switch failure.Code {
		case codeNoLog:
			return noLogError{err}
		case codeNoJob:
			return source.NoJobError(job)
		case codeStop:
			return source.ErrStop
		}
	}
	return err
}

// A noLogError is ErrNoLog in a page's words.
type noLogError struct{ error }

func (noLogError) Is(target error) bool { return target == source.ErrNoLog }
