package remotelog

import (
	"errors"

	"github.com/logbraid/logbraid/internal/query/remote"
	"github.com/logbraid/logbraid/internal/query/source"
)

// The codes of the errors that callers distinguish.
const (
	codeNoLog        = "no-log"
	codeNoJob        = "no-job"
	codeStop         = "stop"
	codeCannotResume = "cannot-resume"
)

func encodeError(err error) error {
	if errors.Is(err, remote.ErrUnavailable) {
		return err
	}
	sentinels := map[string]error{
		codeNoLog: source.ErrNoLog, codeNoJob: source.ErrNoJob, codeStop: source.ErrStop, codeCannotResume: source.ErrCannotResume,
	}
	for code, sentinel := range sentinels {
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
		case codeCannotResume:
			return source.ErrCannotResume
		case codeStop:
			return source.ErrStop
		}
	}
	return err
}

// A noLogError is ErrNoLog in a page's words.
type noLogError struct{ error }

func (noLogError) Is(target error) bool { return target == source.ErrNoLog }
