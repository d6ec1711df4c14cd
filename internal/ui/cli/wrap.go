package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os/exec"

	"github.com/logbraid/logbraid/internal/worker/process"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/pkg/record"
)

// FindCommand finds the program that a user wants to run. The error ends ours with the exit code that a shell would have.
func FindCommand(name string) (path string, err error) {
	path, err = exec.LookPath(name)
	if err == nil {
		return path, nil
	}
	code := 127 // there is none
	if errors.Is(err, fs.ErrPermission) {
		code = 126 // it cannot be run
	}
	return "", &Exit{Code: code, Err: fmt.Errorf("run command: %w", err)}
}

// LogOutput has pub log what the child prints: standard output at level info, standard error, which is meant for
// somebody to see, at warn. plain is [publisher.LineOptions].Plain.
func LogOutput(spec *process.Spec, pub *publisher.Publisher, plain bool) {
	lines := func(logger string, level record.Level) func(io.Reader) error {
		return func(r io.Reader) error {
			return pub.Lines(context.Background(), r, publisher.LineOptions{Logger: logger, Level: level, Plain: plain})
		}
	}
	spec.Stdout, spec.Stderr = lines("stdout", record.Info), lines("stderr", record.Warn)
}
