package commands

import (
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/ui/cli"
)

// answerError returns the result of a command that has printed an answer and its notes. It decides the exit code of every reader.
func answerError(a *reader.Answer) error {
	if a.Misread() {
		return &cli.ExitError{Code: cli.ExitUsage}
	}
	if a.Partial() {
		return &cli.ExitError{Code: cli.ExitLoss}
	}
	return nil
}
